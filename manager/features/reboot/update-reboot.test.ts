// Clients reboot the hosts while they are suspended, take over from each other, and lose answers and leaders.
import { expect, test } from "vitest";

import type { RebootStatus, RebootUpdate } from "../../../shared/docker-api/maintenance.js";
import {
  FailedPreconditionError,
  ProposalDroppedError,
} from "../../../shared/errors/cluster-error.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { type Random, seededRandom } from "../../../shared/ports/random.js";
import { REBOOT_KEY } from "../../../shared/records/reboot.js";
import { createMemoryStore } from "../../store/memory-store.js";
import { findRecord } from "../../store/records/core/read-records.js";
import { showReboot } from "./core/reboot-lease.js";
import { updateReboot } from "./update-reboot.js";

const HOSTS = ["a", "b", "c", "d"];

class World {
  readonly #memory = createMemoryStore({ clock: new ManualClock() });
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  read(): RebootStatus {
    return showReboot(findRecord(this.#memory.store.committed, "reboot", REBOOT_KEY), 0);
  }

  /** The first attempt may be dropped by an election, or lose its answer. */
  async send(update: RebootUpdate): Promise<boolean> {
    const { log, store } = this.#memory;
    const attempt = () =>
      store
        .update((tx) => updateReboot(tx, update))
        .then(
          () => true,
          (error: unknown) => {
            if (error instanceof FailedPreconditionError || error instanceof ProposalDroppedError)
              return false;
            throw error;
          },
        );
    const fault = this.#random.below(8);
    if (fault === 0) {
      log.hold();
      const dropped = attempt();
      log.stepDown();
      await dropped;
      log.lead();
      log.release();
    }
    if (fault > 5) await attempt();
    return await attempt();
  }
}

/** One command. It may be suspended at each `yield`, for longer than its lease. */
async function* reboot(world: World, Holder: string, done: string[]) {
  const { Progress: found, Version } = world.read();
  let Progress = found;
  yield;
  if (!(await world.send({ Holder, Action: "acquire", Version, Progress }))) return "refused";
  for (const host of HOSTS.filter((one) => !found.Done.includes(one))) {
    yield;
    Progress = { ...Progress, Done: [...Progress.Done, host] };
    if (!(await world.send({ Holder, Action: "renew", Progress }))) {
      await world.send({ Holder, Action: "release" });
      return "taken over";
    }
    done.push(host);
  }
  yield;
  return (await world.send({ Holder, Action: "finish" })) ? "finished" : "taken over";
}

test.each([1, 2, 3, 4, 5, 6, 7, 8])(
  "each host has one turn in a run, whoever continues it (seed %i)",
  async (seed) => {
    const random = seededRandom(seed);
    const [world, done, ends] = [new World(random), [] as string[], new Set<string>()];
    const commands = new Map<number, ReturnType<typeof reboot>>();
    for (let step = 0; step < 600; step++) {
      // New commands start, and earlier ones are killed.
      const id = Math.floor(step / 30) + random.below(3);
      const command = commands.get(id) ?? reboot(world, `${id}-${step}`, done);
      commands.set(id, command);
      const { value: end } = await command.next();
      if (end !== undefined) ends.add(end);
      if (end !== undefined) commands.delete(id);
      const turns = done.length % HOSTS.length;
      expect(world.read().Progress.Done.length % HOSTS.length).toBe(turns);
    }
    expect(done).toEqual(done.map((_, at) => HOSTS[at % HOSTS.length]));
    expect(ends).toEqual(new Set(["refused", "taken over", "finished"]));
  },
);
