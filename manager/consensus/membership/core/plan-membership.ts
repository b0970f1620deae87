/**
 * Computes the next step from the current Raft membership to the one that the nodes' roles require.
 * Each step is a valid change by itself, so that another leader can continue after any of them.
 *
 * ```
 *   the node gets a member ──► learner ──► voter
 *                                            │ the node is a worker again, or has another member
 *   the node has none   ◄──── not a member ◄─┘
 * ```
 */
import type { NodeId } from "../../../../shared/model/ids.js";
import { type Node, nodeRole } from "../../../../shared/model/node.js";
import type { MemberId } from "../../../raft/core/member-id.js";
import {
  isJoint,
  type MemberChange,
  type Membership,
  membersOf,
  votersOf,
} from "../../../raft/core/membership.js";

/** The Raft group as the leader sees it. */
export interface MembershipView {
  readonly id: MemberId;
  readonly membership: Membership;
  readonly lastIndex: number;
  /** The last entry that the member has on disk. */
  readonly matchIndex: (member: MemberId) => number;
  readonly isUp: (member: MemberId) => boolean;
}

export type MembershipStep =
  | { readonly kind: "change"; readonly change: MemberChange }
  /** The leader itself must leave: another voter must lead first. */
  | { readonly kind: "transfer-leadership"; readonly to: MemberId }
  /** The node's member was removed from the group: it is cleared from the node. */
  | { readonly kind: "clear"; readonly nodeId: NodeId }
  /** A step in progress must complete first. */
  | { readonly kind: "wait" };

/** A learner lags little enough to become a voter: it catches up before its votes are needed. */
const CLOSE_BEHIND_ENTRIES = 1_000;

/** @returns undefined if the membership is as required. */
export function planMembership(
  nodes: readonly Node[],
  seen: MembershipView,
): MembershipStep | undefined {
  const { membership } = seen;
  if (isJoint(membership)) return { kind: "wait" };
  const present = new Set(membersOf(membership));
  const desired = new Set(nodes.filter(isManager).map(memberOf));
  const cleared = nodes.find(
    (node) => node.manager && !isManager(node) && !present.has(memberOf(node)),
  );
  if (cleared !== undefined) return { kind: "clear", nodeId: cleared.id };
  const newcomer = [...desired].find((id) => !present.has(id));
  if (newcomer !== undefined) return change("add-learner", newcomer);
  // New voters are promoted before old ones are removed.
  const promoted = membership.learners.find((id) => desired.has(id) && hasCaughtUp(id, seen));
  if (promoted !== undefined) return change("add-voter", promoted);
  const leaving = [...present].filter((id) => !desired.has(id));
  return planLeaving(leaving, seen) ?? waitFor(membership.learners);
}

function planLeaving(
  leaving: readonly MemberId[],
  seen: MembershipView,
): MembershipStep | undefined {
  const { id, membership } = seen;
  const voters = votersOf(membership);
  const other = leaving.find((member) => member !== id);
  if (other !== undefined) {
    return voters.length > 1 || !voters.includes(other) ? change("remove", other) : undefined;
  }
  if (!leaving.includes(id)) return undefined;
  const [successor] = voters
    .filter((member) => member !== id && seen.isUp(member))
    .sort((a, b) => seen.matchIndex(b) - seen.matchIndex(a));
  return successor === undefined
    ? { kind: "wait" }
    : { kind: "transfer-leadership", to: successor };
}

/** The node has the manager role, and this is its current member. */
function isManager(node: Node): boolean {
  return node.manager !== undefined && nodeRole(node) === "manager";
}

function memberOf({ manager }: Node): MemberId {
  return (manager?.memberId ?? "") as MemberId;
}

function hasCaughtUp(id: MemberId, { isUp, lastIndex, matchIndex }: MembershipView): boolean {
  const has = matchIndex(id);
  return isUp(id) && has > 0 && has + CLOSE_BEHIND_ENTRIES >= lastIndex;
}

function waitFor(learners: readonly MemberId[]): MembershipStep | undefined {
  return learners.length > 0 ? { kind: "wait" } : undefined;
}

function change(kind: MemberChange["kind"], id: MemberId): MembershipStep {
  return { kind: "change", change: { kind, id } };
}
