/**
 * The clock for servers and clients in the process of a test. It runs as much slower than real time
 * as the machine is slow, so that the product's own time limits scale like those of the tests.
 */
import type { Clock } from "../../shared/ports/clock.js";
import { sleepOn } from "../../shared/ports/sleep-on.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { slowdown } from "./patience.js";
import { byTier } from "./tier.js";

/** The later tiers assert latencies, which depend on these limits. */
const FACTOR = byTier({ gate: slowdown(), release: 1 });

export const patientClock: Clock = {
  nowMs: () => systemClock.nowMs() / FACTOR,
  // TLS checks certificates against the real time.
  wallMs: () => systemClock.wallMs(),
  sleep: (delayMs, signal) => sleepOn(patientClock, delayMs, signal),
  after: (delayMs, callback) => systemClock.after(delayMs * FACTOR, callback),
};
