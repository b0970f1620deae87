// The real renewer and the real grantors, with arbitrary delays, pauses, restarts and drifting clocks.
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { pause } from "../../shared/async/signals.js";
import type { NodeId } from "../../shared/model/ids.js";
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
  readonly revoked = new Set<GrantorName>();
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
    const holderOf = () => (this.revoked.has(name) ? undefined : PRIMARY);
    return new LeaseGrantor({ clock: this.clock, holderOf });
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
    const ask = async ({ address }: { address: string }, leaseIds: readonly string[]) => {
      await pause(this.clock, this.#delayMs(), NEVER);
      if (this.silent.has(address)) await this.clock.sleep(Infinity, signal);
      const granted = this.grantors[address as GrantorName].grant(PRIMARY, leaseIds);
      await this.clock.sleep(this.#delayMs(), signal);
      return granted;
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
      if (step >= 3 && random.below(2) === 0) world.revoked.add(name);
      if (random.below(5) > 0) continue;
      world.grantors[name] = world.newGrantor(name);
      wait(name);
    }
    for (const name of GRANTORS) world.revoked.add(name);
    await world.run(4 * COPY_LEASE.durationMs, check);
    expect(ended.size).toBe(GRANTORS.length);
    expect(isViolated).toBe(false);
    expect(world.gates.hasReusedTicket).toBe(false);
    runsWithOpenGate += Number(wasOpen);
  });
  await fc.assert(property, { numRuns: 200 });
  expect(runsWithOpenGate).toBeGreaterThan(50);
});

test("the fence is never closed while one grantor answers", async () => {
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
      world.revoked.clear();
      (random.below(2) === 0 ? world.silent : world.revoked).add(name);
      if (random.below(3) === 0) world.restartRenewer();
      await world.run(2_000 + random.below(8_000), () => {
        wasClosed ||= !world.gates.isGated(MAC) || !world.gates.passes(MAC);
      });
    }
    expect(wasClosed).toBe(false);
  });
  await fc.assert(property, { numRuns: 50 });
});
