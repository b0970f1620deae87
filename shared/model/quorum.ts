/** How many managers must agree, and how many may fail. */
import type { RaftMemberReport } from "../docker-api/raft-report.js";

export function majorityOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

export interface QuorumStatus {
  readonly voters: number;
  readonly reachable: number;
  readonly needed: number;
  /** How many more voters may fail while the cluster accepts changes; negative without a quorum. */
  readonly margin: number;
}

/** @param lostNodeIds nodes that count as unreachable, whatever the report says */
export function quorumOf(
  members: readonly Pick<RaftMemberReport, "nodeId" | "reachability" | "role">[],
  lostNodeIds: readonly string[] = [],
): QuorumStatus {
  const voters = members.filter(({ role }) => role !== "learner");
  const reachable = voters.filter(
    ({ nodeId, reachability }) => reachability === "reachable" && !lostNodeIds.includes(nodeId),
  ).length;
  const needed = majorityOf(voters.length);
  return { voters: voters.length, reachable, needed, margin: reachable - needed };
}
