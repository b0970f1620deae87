// The real renewer and the real grantors, with arbitrary delays, pauses, restarts and drifting clocks.
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { pause } from "../../shared/async/signals.js";
import type { NodeId } from "../../shared/model/ids.js";
import type { RenewRequest } from "../../shared/model/standby/renewal.js";
import { COPY_LEASE } from "../../shared/model/standby/replication.js";
import type { Clock } from "../../shared/ports/clock.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { type Random, seededRandom } from "../../shared/ports/random.js";
import { LeaseGrantor } from "../../shared/standby/lease-grantor.js";
import { type GateKernel, LeaseRenewer } from "../../worker/volumes/fence/renewer/lease-renewer.js";
import { NEVER } from "./fence-fixture.js";
import { MemoryGates } from "./memory-gates.js";

const PRIMARY = "primary" as NodeId;
const MAC = "02:42:0a:00:00:02";
const LEASE = { id: "lease", standbyId: "standby" as NodeId, address: "standby" };
const PLAN = {
  leases: [LEASE],
  tasks: [{ macs: [MAC], bindings: [{ copyId: "copy", lease: LEASE }] }],
  managers: ["leader"],
};
const GRANTORS = ["standby", "leader"] as const;
type GrantorName = (typeof GRANTORS)[number];

/** The primary's clock runs at this share of the grantors' speed. */
const rates = fc.constantFrom(1 / 1.1 + 0.001, 1, 1.1);

function drifting(real: Clock, rate: number): Clock {
  return {
    nowMs: () => real.nowMs() * rate,
    wallMs: () => real.wallMs(),
    sleep: (delayMs, signal) => real.sleep(delayMs / rate, signal),
    after: (delayMs, callback) => real.after(delayMs / rate, callback),
  };
}

class World {
  readonly clock = new ManualClock();
  readonly gates: MemoryGates;
  /** The operation that has revoked the lease, as far as each grantor knows. */
  readonly revoked = new Map<GrantorName, string>();
  /** These no longer know the lease. */
  readonly refusing = new Set<string>();
  readonly silent = new Set<string>();
  readonly grantors: Record<GrantorName, LeaseGrantor>;
  readonly #own: Clock;
  readonly #delayMs: () => number;
  #process = new AbortController();

  /** @param delayMs the time that passes before and after each call of the kernel or of a grantor */
  constructor(rate: number, delayMs: () => number) {
    this.#own = drifting(this.clock, rate);
    this.#delayMs = delayMs;
    this.gates = new MemoryGates(this.#own);
    this.grantors = { standby: this.newGrantor("standby"), leader: this.newGrantor("leader") };
  }

  newGrantor(name: GrantorName): LeaseGrantor {
    const holderOf = () =>
      this.refusing.has(name) ? undefined : { nodeId: PRIMARY, revokedBy: this.revoked.get(name) };
    return new LeaseGrantor({ clock: this.clock, holderOf });
  }

  /** The standby learns of a revocation from the leader. */
  revoke(name: GrantorName, operation: string): void {
    this.revoked.set("leader", operation).set(name, operation);
  }

  /** Kills the renewer's process, and starts another. Requests that were sent still arrive. */
  restartRenewer(): void {
    this.#process.abort(new Error("killed"));
    const { signal } = (this.#process = new AbortController());
    const delayed = async <T>(call: () => Promise<T>): Promise<T> => {
      await this.clock.sleep(this.#delayMs(), signal);
      const result = await call();
      await this.clock.sleep(this.#delayMs(), signal);
      return result;
    };
    const kernel: GateKernel = {
      uptimeMs: () => this.gates.uptimeMs(),
      readTickets: () => delayed(() => this.gates.readTickets()),
      write: (gates, ticket) => delayed(() => this.gates.write(gates, ticket)),
    };
    const ask = async ({ address }: { address: string }, request: RenewRequest) => {
      await pause(this.clock, this.#delayMs(), NEVER);
      if (this.silent.has(address)) await this.clock.sleep(Infinity, signal);
      const response = this.grantors[address as GrantorName].renew(PRIMARY, request);
      await this.clock.sleep(this.#delayMs(), signal);
      return response;
    };
    void LeaseRenewer.open({ kernel, ask, clock: this.#own, logger: silentLogger })
      .then((renewer) => Promise.all([renewer.apply(PLAN), renewer.run(signal)]))
      .catch((error: unknown) => expect(error).toBe(signal.reason));
  }

  /** Calls `check` at each change of the kernel, and between them. */
  async run(durationMs: number, check: () => void): Promise<void> {
    this.gates.onChange = check;
    for (let ms = 0; ms < durationMs; ms += 250) {
      await this.clock.advance(Math.min(250, durationMs - ms));
      check();
    }
  }
}

/** Most steps are quick, and some outlast a whole lease. */
function wildDelays(random: Random): () => number {
  const limits = [1, 1, 1, 1, 1, 1, 20, 20, 20, 300, 300, 3_000, 3 * COPY_LEASE.durationMs];
  return () => random.below(limits[random.below(limits.length)] ?? 0);
}

test("the fence is never open once the waits of both grantors have ended", async () => {
  let runsWithOpenGate = 0;
  const property = fc.property(fc.nat(), rates, async (seed, rate) => {
    const random = seededRandom(seed);
    const world = new World(rate, wildDelays(random.fork("delays")));
    const ended = new Set<GrantorName>();
    const waits = new Map<GrantorName, AbortController>();
    const wait = (name: GrantorName): void => {
      waits.get(name)?.abort();
      const controller = new AbortController();
      waits.set(name, controller);
      const waiting = world.grantors[name].untilEnded([LEASE.id], controller.signal);
      void waiting.then(() => ended.add(name)).catch(() => undefined);
    };
    let operation = "first";
    let wasOpen = false;
    let isViolated = false;
    const check = (): void => {
      const isOpen = world.gates.isGated(MAC) && world.gates.passes(MAC);
      wasOpen ||= isOpen;
      isViolated ||= isOpen && ended.size === GRANTORS.length;
    };
    world.restartRenewer();
    GRANTORS.forEach(wait);
    for (let step = 0; step < 14; step++) {
      await world.run(random.below(4_000), check);
      const name = GRANTORS[random.below(2)] as GrantorName;
      if (random.below(6) === 0) world.restartRenewer();
      if (step >= 3 && random.below(2) === 0) world.revoke(name, operation);
      if (step < 10 && random.below(4) === 0) {
        // The operation fails, and another will follow. The standby may not learn of that.
        operation = `after step ${step}`;
        world.revoked.delete("leader");
        if (random.below(2) === 0) world.revoked.delete("standby");
        ended.clear();
        GRANTORS.forEach(wait);
      }
      if (random.below(5) > 0) continue;
      world.grantors[name] = world.newGrantor(name);
      wait(name);
    }
    for (const name of GRANTORS) world.revoke(name, operation);
    await world.run(4 * COPY_LEASE.durationMs, check);
    expect(ended.size).toBe(GRANTORS.length);
    expect(isViolated).toBe(false);
    expect(world.gates.hasReusedTicket).toBe(false);
    runsWithOpenGate += Number(wasOpen);
  });
  await fc.assert(property, { numRuns: 200 });
  expect(runsWithOpenGate).toBeGreaterThan(50);
});

test("the fence is never closed while one grantor grants and the standby knows of no revocation", async () => {
  const property = fc.property(fc.nat(), rates, async (seed, rate) => {
    const random = seededRandom(seed);
    const delays = random.fork("delays");
    const world = new World(rate, () => delays.below(120));
    world.restartRenewer();
    await world.run(2_000, () => undefined);
    let wasClosed = false;
    for (let step = 0; step < 8; step++) {
      const name = GRANTORS[random.below(2)] as GrantorName;
      world.silent.clear();
      world.refusing.clear();
      world.revoked.clear();
      // A revocation that has reached the standby closes the fence.
      if (random.below(2) === 0) world.silent.add(name);
      else if (name === "leader") world.revoked.set(name, "recovery");
      else world.refusing.add(name);
      if (random.below(3) === 0) world.restartRenewer();
      await world.run(2_000 + random.below(8_000), () => {
        wasClosed ||= !world.gates.isGated(MAC) || !world.gates.passes(MAC);
      });
    }
    expect(wasClosed).toBe(false);
  });
  await fc.assert(property, { numRuns: 50 });
});

test("the waits end soon after a revocation if the primary still asks", async () => {
  const world = new World(1, () => 10);
  world.restartRenewer();
  await world.run(20_000, () => undefined);
  world.revoke("standby", "recovery");
  const revokedMs = world.clock.nowMs();
  const waits = GRANTORS.map((name) => world.grantors[name].untilEnded([LEASE.id], NEVER));
  const end = Promise.all(waits).then(() => ({
    atMs: world.clock.nowMs(),
    isOpen: world.gates.passes(MAC),
  }));
  await world.run(20_000, () => undefined);
  const { atMs, isOpen } = await end;
  expect(isOpen).toBe(false);
  expect(atMs - revokedMs).toBeLessThan(2 * COPY_LEASE.renewalPeriodMs);
});

test("a standby that repeats an ended revocation closes the fence only once", async () => {
  const world = new World(1, () => 10);
  world.restartRenewer();
  await world.run(2_000, () => undefined);
  world.revoked.set("standby", "failed");
  let wasClosed = false;
  await world.run(2_000, () => {
    wasClosed ||= !world.gates.passes(MAC);
  });
  expect(wasClosed).toBe(true);
  await world.run(20_000, () => expect(world.gates.passes(MAC)).toBe(true));
});
