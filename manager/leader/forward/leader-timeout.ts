/** How long requests wait for a leader. */
import { DEFAULT_TICKS } from "../../raft/raft-options.js";

/** This is enough for an election with the default timeout, and short enough for API clients. */
export const LEADER_TIMEOUT_MS = 5_000;
const LEADER_TIMEOUT_MAX_MS = 25_000;

/**
 * How much longer a request waits for a leader that is known, but busy or far away. Clients of the
 * API may give up after half a minute.
 */
export const SLOW_LEADER_MS = 15_000;

/** An election begins after up to two timeouts, which are longer in a large cluster. */
export function leaderTimeoutMs(electionTimeoutMs: number): number {
  const addedMs = electionTimeoutMs - DEFAULT_TICKS.electionTicks * DEFAULT_TICKS.tickMs;
  return Math.min(LEADER_TIMEOUT_MAX_MS, LEADER_TIMEOUT_MS + 2 * Math.max(0, addedMs));
}
