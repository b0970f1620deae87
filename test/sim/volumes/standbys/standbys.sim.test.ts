/** Volumes with a standby, with the real rounds and fences. The checks of the seeds run here too, and detect the mutants of the fence. */
import { expect, test } from "vitest";

import { ROUND_PERIOD_MS } from "../../../../worker/volumes/standby/sender.js";
import { RaftConsensus } from "../../agreement/raft-consensus.js";
import { cutHost } from "../../cluster/faults.js";
import { GOOD_LINK } from "../../raft/network.js";
import { checkStaysOpen, openWriters } from "../checks/standby-check.js";
import { missingFrom, type Write } from "../facts.js";
import { switchOff } from "../random-events.js";
import type { Scene } from "../scene.js";
import type { VolumeHost } from "../volume-host.js";
import { STANDBY_MAX_AGE_MS } from "../workloads.js";
import { World, type WorldOptions } from "../world.js";
import {
  cutBetween,
  cutFromManagers,
  killDaemon,
  loseQuorum,
  pauseProcess,
  shutDown,
} from "./standby-events.js";
import { closeStandbyScene, FASTEST, openStandbyScene, rolesOf } from "./standby-scene.js";

/** Visitors must be served within 15 s, of which an application takes about 4 s to start. */
const OUTAGE_MS = 11_000;
const LOST_MS = 5_000;
const SWITCH_MS = 5_000;
/** The leader waits longer for a host that still answers. */
const TAKEOVER_MS = 60_000;

const RAFT: Partial<WorldOptions> = {
  consensus: (context) =>
    new RaftConsensus(context, {
      compaction: { snapshotInterval: 10_000, logEntriesForSlowFollowers: 500 },
      sizes: { segmentBytes: 64_000, growBytes: 4_096 },
      linkQuality: GOOD_LINK,
    }),
};

interface Stage extends Scene {
  readonly primary: VolumeHost;
  readonly standby: VolumeHost;
  /** Whether both services serve on the standby within this time. */
  readonly takesOver: (limitMs: number) => Promise<boolean>;
}

/** The first primary has the slowest clock that its lease allows. */
async function play(steps: (stage: Stage) => Promise<void>, options = {}): Promise<void> {
  const world = new World({ seed: "blog", managers: 3, workers: 3, ...options });
  const scene = await openStandbyScene(world, (host) => (host === "w1" ? 1 : FASTEST));
  await world.advance(10_000);
  const { primary, standby } = rolesOf(world);
  expect([world.violation, primary.name, primary.running().length]).toEqual([undefined, "w1", 2]);
  const serves = (): boolean =>
    openWriters(world).filter(({ host }) => host === standby?.name).length === 2;
  const takesOver = (limitMs: number): Promise<boolean> => world.until(serves, limitMs);
  try {
    await steps({ ...scene, primary, standby: standby!, takesOver });
    await closeStandbyScene(scene);
  } finally {
    expect(world.violation).toBeUndefined();
  }
}

/** The writes of the former primary that the standby lacks. */
function lostWrites({ primary, standby }: Stage): readonly Write[] {
  return primary.copies.flatMap(({ content }) => {
    const taken = standby.copies.find((copy) => copy.content.root === content.root)!;
    return missingFrom(taken.content, content);
  });
}

test.each(["power", "network"])("a primary without %s is replaced, and keeps its writes", (what) =>
  play(async (stage) => {
    const { primary, takesOver, world } = stage;
    const cutMs = world.cluster.nowMs;
    const repair =
      what === "power" ? switchOff(world, primary) : cutHost(world.cluster, primary.name);
    expect(await takesOver(OUTAGE_MS)).toBe(true);
    world.log(`the outage has lasted ${world.cluster.nowMs - cutMs} ms`);
    expect(lostWrites(stage).filter(({ atMs }) => atMs < cutMs - LOST_MS)).toEqual([]);
    await world.advance(10_000);
    repair();
    await world.advance(30_000);
    expect(primary.running()).toEqual([]);
    expect(primary.copies.map(({ name }) => name.includes(".kept-"))).toEqual([true, true]);
  }),
);

// At some phases of a round, the standby gets all writes even without its wait for the last round.
test.each([0, 1, 2, 3].map((quarters) => (quarters * ROUND_PERIOD_MS) / 4))(
  "a primary that reaches only its standby loses no write that a visitor has seen (cut after %i ms)",
  (delayMs) =>
    play(async (stage) => {
      const { primary, takesOver, world } = stage;
      await world.advance(delayMs);
      let openMs = 0;
      world.events.on("tick", () => {
        if (openWriters(world).some(({ host }) => host === primary.name))
          openMs = world.cluster.nowMs;
      });
      const repair = cutFromManagers(world, primary);
      expect(await takesOver(TAKEOVER_MS)).toBe(true);
      expect(lostWrites(stage).filter(({ atMs }) => atMs <= openMs)).toEqual([]);
      repair();
    }),
);

test("a hung primary whose lease only the leader renews is fenced first", () =>
  play(async ({ primary, standby, takesOver, world }) => {
    const repair = cutBetween(world, [primary.name], [standby.name]);
    await world.advance(8_000);
    const resume = pauseProcess(primary.worker.process);
    expect(await takesOver(TAKEOVER_MS)).toBe(true);
    repair();
    await world.advance(3_000);
    resume();
  }));

test("a renewer that is paused after a grant opens nothing when it resumes", () =>
  play(async ({ primary, takesOver, world }) => {
    const { process } = primary.standby!.renewer;
    world.events.once("granted", () => process?.stop());
    await world.until(() => process?.state === "stopped", 2_000);
    const resume = pauseProcess(primary.worker.process);
    expect(await takesOver(TAKEOVER_MS)).toBe(true);
    process?.resume();
    await world.advance(3_000);
    resume();
  }));

test("a former leader that wakes up beside the primary renews no lease", () =>
  play(async ({ primary, takesOver, world }) => {
    const { leader, managers } = world.cluster;
    const apart = [primary.name, leader!.host];
    const all = [...managers.map(({ host }) => host), ...world.hosts.map(({ name }) => name)];
    const others = all.filter((host) => !apart.includes(host));
    const repair = cutBetween(world, apart, others);
    const resume = pauseProcess(leader!.process);
    expect(await takesOver(TAKEOVER_MS)).toBe(true);
    resume();
    await world.advance(5_000);
    repair();
  }, RAFT));

test("a new leader waits for the leases that its predecessor has renewed", () =>
  play(async ({ primary, standby, takesOver, world }) => {
    const repair = cutBetween(world, [primary.name], [standby.name]);
    await world.advance(8_000);
    const resume = pauseProcess(primary.worker.process);
    world.events.once("began", () => world.cluster.clock.after(1, () => world.cluster.elect(1)));
    expect(await takesOver(TAKEOVER_MS)).toBe(true);
    repair();
    resume();
  }));

test("a standby that is too old starts only when the user chooses it", () =>
  play(async ({ primary, standby, takesOver, user, world }) => {
    const repair = cutBetween(world, [primary.name], [standby.name]);
    await world.advance(STANDBY_MAX_AGE_MS + 5_000);
    const switchOn = switchOff(world, primary);
    expect(await takesOver(2 * OUTAGE_MS)).toBe(false);
    await user.begin({ operation: "revert", volumes: ["blog-rows"], fromStandby: true });
    expect(await takesOver(OUTAGE_MS)).toBe(true);
    repair();
    switchOn();
  }));

test("lost managers, a restart of skepd and a lost standby close no fence", () =>
  play(async ({ primary, standby, world }) => {
    const before = primary.running();
    checkStaysOpen(world);
    for (const [begin, lastsMs] of [
      [() => loseQuorum(world), 20_000],
      [() => killDaemon(primary), 2_000],
      [() => cutBetween(world, [primary.name], [standby.name]), 10_000],
      [() => switchOff(world, standby), 20_000],
    ] as const) {
      const repair = begin();
      await world.advance(lastsMs);
      repair();
      await world.advance(10_000);
    }
    expect(openWriters(world)).toEqual(before);
  }));

test("a drain takes the set to its standby with every write", () =>
  play(async ({ primary, takesOver, user, world }) => {
    await user.setAvailability(primary, "drain");
    expect(await takesOver(SWITCH_MS)).toBe(true);
    await world.advance(5_000);
    expect(primary.copies).toEqual([]);
  }));

test("a host that shuts down loses no write that a visitor has seen", () =>
  play(async (stage) => {
    const { primary, takesOver, world } = stage;
    const closedMs = world.cluster.nowMs;
    await shutDown(world, primary);
    const switchOn = switchOff(world, primary);
    expect(await takesOver(OUTAGE_MS)).toBe(true);
    expect(lostWrites(stage).filter(({ atMs }) => atMs <= closedMs)).toEqual([]);
    switchOn();
  }));

test("a backup stops no task, although its policy says so", () =>
  play(async ({ primary, user }) => {
    const before = primary.running();
    const ended = await user.carryOut({ operation: "backup", volumes: ["blog-uploads"] });
    expect([ended?.result, primary.running()]).toEqual(["completed", before]);
  }));
