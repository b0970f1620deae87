/** The election timer of followers and candidates. */
import type { MemberState } from "./member-state.js";
import type { Transition } from "./role.js";

/** Bounds the delay of an election once a slow link has recovered. */
const TIMEOUT_FACTOR_LIMIT = 4;

/** Counts one tick, and starts a campaign once the election timeout has elapsed. */
export function tickElection(state: MemberState): Transition {
  state.electionElapsedTicks++;
  if (state.leader !== undefined) state.campaigns = 0;
  if (!state.isPromotable || state.electionElapsedTicks < timeoutTicks(state)) return undefined;
  state.electionElapsedTicks = 0;
  return { become: "candidate", call: "timeout" };
}

/**
 * One election without a result may be a split vote. After more, votes probably take longer than the
 * timeout, so it doubles with each. Pre-votes do not count: a partition does not raise the timeout.
 */
function timeoutTicks({ campaigns, electionTimeoutTicks }: MemberState): number {
  return electionTimeoutTicks * Math.min(TIMEOUT_FACTOR_LIMIT, 2 ** Math.max(0, campaigns - 1));
}
