/**
 * Quorum arithmetic over one set of voters, or over two during a membership change (joint
 * consensus: Ongaro's thesis, section 4.3), where both must agree.
 */
import { majorityOf } from "../../../shared/model/quorum.js";
import type { MemberId } from "./member-id.js";

/** The voters that form a quorum. An empty set agrees to everything. */
export interface JointConfig {
  readonly voters: readonly MemberId[];
  /** Voters of the old configuration; empty unless joint. */
  readonly outgoing: readonly MemberId[];
}

export type VoteResult = "won" | "lost" | "pending";

/**
 * The highest value that a quorum has reached, such as the commit index.
 * @param reached the value of a member; undefined counts as 0.
 * @returns Infinity if there are no voters.
 */
export function reachedByQuorum(
  { voters, outgoing }: JointConfig,
  reached: (id: MemberId) => number | undefined,
): number {
  return Math.min(reachedByMajority(voters, reached), reachedByMajority(outgoing, reached));
}

export function voteResult(
  { voters, outgoing }: JointConfig,
  votes: ReadonlyMap<MemberId, boolean>,
): VoteResult {
  const results = [majorityResult(voters, votes), majorityResult(outgoing, votes)];
  if (results.includes("lost")) return "lost";
  return results.includes("pending") ? "pending" : "won";
}

function reachedByMajority(
  voters: readonly MemberId[],
  reached: (id: MemberId) => number | undefined,
): number {
  if (voters.length === 0) return Infinity;
  const ascending = voters.map((id) => reached(id) ?? 0).sort((a, b) => a - b);
  // At least a majority has this value or a higher one.
  return ascending[voters.length - majorityOf(voters.length)] as number;
}

function majorityResult(
  voters: readonly MemberId[],
  votes: ReadonlyMap<MemberId, boolean>,
): VoteResult {
  if (voters.length === 0) return "won";
  const granted = voters.filter((id) => votes.get(id) === true).length;
  const open = voters.filter((id) => !votes.has(id)).length;
  if (granted >= majorityOf(voters.length)) return "won";
  return granted + open >= majorityOf(voters.length) ? "pending" : "lost";
}
