/** The heartbeat period of agents: from the cluster's spec, longer in large clusters. */
import { NS_PER_MS, SECOND_MS } from "../../../../shared/core/time.js";

/**
 * All agents together send 400 heartbeats a second, which take up to a tenth of the leader's core. Most of
 * a heartbeat's cost is the wake-up and TLS, so only fewer heartbeats cost less.
 */
const PERIOD_PER_NODE_MS = SECOND_MS / 400;
/** Between these sizes the period does not grow, so that the tasks of a lost host are replaced within 3 s. */
const STEADY_NODES = { from: 500, to: 1_000 };
/** With a longer heartbeat period a node may still miss two heartbeats. */
export const SILENCE_LIMIT_PERIODS = 3;
const DEFAULT_PERIOD_MS = 500;
const MIN_PERIOD_MS = 100;
/** With a longer period failures would be detected too late to be useful. */
const MAX_PERIOD_MS = 60_000;

/** @param requestedNanoseconds the spec's `Dispatcher.HeartbeatPeriod`. @returns milliseconds. */
export function heartbeatPeriodMs(nodes: number, requestedNanoseconds: number | undefined): number {
  const requestedMs = (requestedNanoseconds ?? 0) / NS_PER_MS || DEFAULT_PERIOD_MS;
  const { from, to } = STEADY_NODES;
  const counted = Math.min(nodes, from) + Math.max(0, nodes - to);
  const affordableMs = Math.ceil(counted * PERIOD_PER_NODE_MS);
  return Math.min(MAX_PERIOD_MS, Math.max(MIN_PERIOD_MS, requestedMs, affordableMs));
}

/** The silence that a cluster of this size allows each node, unless witnesses find its host unreachable. */
export function silenceLimitOfSizeMs(nodes: number): number {
  return SILENCE_LIMIT_PERIODS * Math.ceil(nodes * PERIOD_PER_NODE_MS);
}
