// Clients deploy one stack while they are suspended, lose answers, and the leader and its wall clock change.
import { expect, test } from "vitest";

import {
  FailedPreconditionError,
  ProposalDroppedError,
} from "../../../../shared/errors/cluster-error.js";
import { DEPLOYMENT_LEASE } from "../../../../shared/model/lease.js";
import { RELEASES_KEPT } from "../../../../shared/model/release.js";
import { ManualClock } from "../../../../shared/ports/manual-clock.js";
import { type Random, seededRandom } from "../../../../shared/ports/random.js";
import { testLogger } from "../../../../test/setup/bug-watch.js";
import { runLoops } from "../../../leader/loops/control-loop.js";
import { createMemoryStore } from "../../../store/memory-store.js";
import { checkDeploymentRuns } from "../../../store/records/core/deployment-lease.js";
import { releasesOf } from "../../../store/records/core/read-releases.js";
import type { Transaction } from "../../../store/store-access.js";
import { beginDeployment, type Deployer, endDeployment, renewDeployment } from "./deployments.js";
import { leaseKeeper } from "./lease-keeper.js";

const by = { User: "ci", Role: "operator", Address: "", Agent: "" } as const;

/** The real store and keeper, beside a model that has only the holder, its deadline and the outcomes. */
class World {
  readonly clock = new ManualClock();
  readonly memory = createMemoryStore({ clock: this.clock });
  readonly outcomes = new Map<string, string>();
  holder: string | undefined;
  stop = (): Promise<void> => Promise.resolve();
  #dueMs = 0;
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  async elect(): Promise<void> {
    const { log, store } = this.memory;
    log.stepDown();
    await this.stop();
    await this.clock.advance(this.#random.below(2 * DEPLOYMENT_LEASE.durationMs));
    this.clock.shiftWall((this.#random.below(21) - 10) * DEPLOYMENT_LEASE.durationMs);
    log.lead();
    log.release();
    const term = new AbortController();
    const context = { store, clock: this.clock, logger: testLogger };
    const ended = runLoops([leaseKeeper(context)], context, term.signal);
    this.stop = () => {
      term.abort();
      return ended;
    };
    this.#extend();
  }

  async wait(ms: number): Promise<void> {
    await this.clock.advance(ms);
    if (this.clock.nowMs() >= this.#dueMs) this.#ended("interrupted");
  }

  async begin(deployer: Deployer): Promise<void> {
    const Source = { Dialect: "stack" as const, Files: [deployer.id], Profiles: [], Services: [] };
    const lease = await this.#send((tx) => beginDeployment(tx, deployer, { Source }));
    if (this.holder === undefined && !this.outcomes.has(deployer.id)) {
      this.holder = deployer.id;
      this.#extend();
    }
    expect(lease !== "refused" && lease.IsGranted).toBe(this.holder === deployer.id);
  }

  async renew(deployer: Deployer): Promise<void> {
    const answer = await this.#send((tx) => renewDeployment(tx, deployer));
    expect(answer !== "refused").toBe(this.holder === deployer.id);
    if (this.holder === deployer.id) this.#extend();
  }

  async write({ id }: Deployer): Promise<void> {
    const answer = await this.#send((tx) => checkDeploymentRuns(tx.view, id));
    expect(answer !== "refused").toBe(this.holder === id);
  }

  async end(deployer: Deployer): Promise<void> {
    const Outcome = this.#random.below(2) === 0 ? "succeeded" : "failed";
    const result = await this.#send((tx) => endDeployment(tx, deployer, { Outcome }));
    if (this.holder === deployer.id) this.#ended(Outcome);
    const stored = result !== "refused" && result.IsStored ? result.Release?.Outcome : undefined;
    expect(stored).toBe(this.outcomes.get(deployer.id));
  }

  /** The first attempt may be dropped by an election, or lose its answer. */
  async #send<T>(write: (tx: Transaction) => T): Promise<T | "refused"> {
    const attempt = (): Promise<T | "refused"> =>
      this.memory.store.update(write).catch((error: unknown) => {
        if (error instanceof FailedPreconditionError || error instanceof ProposalDroppedError)
          return "refused";
        throw error;
      });
    const fault = this.#random.below(12);
    if (fault === 0) {
      this.memory.log.hold();
      await Promise.all([attempt(), this.elect()]);
    }
    if (fault > 8) await attempt();
    return await attempt();
  }

  #extend(): void {
    this.#dueMs = this.clock.nowMs() + DEPLOYMENT_LEASE.durationMs;
  }

  #ended(outcome: string): void {
    if (this.holder !== undefined) this.outcomes.set(this.holder, outcome);
    this.holder = undefined;
  }
}

test.each([1, 2, 3, 4, 5, 6, 7, 8])(
  "one client writes at a time, and each deployment is stored once (seed %i)",
  async (seed) => {
    const random = seededRandom(seed);
    const world = new World(random);
    await world.elect();
    const actions = ["begin", "begin", "renew", "write", "end"] as const;
    for (let step = 0; step < 500; step++) {
      // New clients arrive, and earlier ones are lost for good.
      const id = String(Math.floor(step / 10) + random.below(3));
      await world[actions[random.below(actions.length)]!]({ stack: "shop", id, by });
      await world.wait(random.below(DEPLOYMENT_LEASE.durationMs / 4));
    }
    await world.wait(DEPLOYMENT_LEASE.durationMs);
    await world.stop();
    const stored = releasesOf(world.memory.store.committed, "shop");
    const expected = [...world.outcomes].map(([id, outcome], at) => [at + 1, id, outcome]);
    expect(
      stored.map(({ Number, Outcome, Source }) => [Number, Source?.Files[0], Outcome]),
    ).toEqual(expected.slice(-RELEASES_KEPT));
    expect(new Set(world.outcomes.values()).size).toBe(3);
    expect(world.memory.store.committed.records()).toHaveLength(RELEASES_KEPT);
  },
);
