/** The heartbeat period of agents: from the cluster's spec, longer in large clusters. */
import { NS_PER_MS, SECOND_MS } from "../../../../shared/core/time.js";

/**
 * Limit for all agents together, which takes up to a tenth of the leader's core. Most of a heartbeat's
 * cost is the wake-up and TLS, so only fewer heartbeats cost less.
 */
const MAX_HEARTBEATS_PER_SECOND = 400;
const DEFAULT_PERIOD_MS = 500;
const MIN_PERIOD_MS = 100;
/** With a longer period failures would be detected too late to be useful. */
const MAX_PERIOD_MS = 60_000;

/** @param requestedNanoseconds the spec's `Dispatcher.HeartbeatPeriod`. @returns milliseconds. */
export function heartbeatPeriodMs(nodes: number, requestedNanoseconds: number | undefined): number {
  const requestedMs = (requestedNanoseconds ?? 0) / NS_PER_MS || DEFAULT_PERIOD_MS;
  const affordableMs = Math.ceil((nodes * SECOND_MS) / MAX_HEARTBEATS_PER_SECOND);
  return Math.min(MAX_PERIOD_MS, Math.max(MIN_PERIOD_MS, requestedMs, affordableMs));
}
