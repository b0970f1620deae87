/**
 * Ids of Raft members: the epoch, and the sequence number of the command that made the node a
 * manager. So no id is assigned twice, and a manager that has applied that command can distinguish
 * a removed member from one that it does not know yet.
 */
import type { MemberId } from "../../../raft/core/member-id.js";
import { type Membership, membersOf } from "../../../raft/core/membership.js";
import { epochOf } from "../../../store/core/epoch.js";
import type { StoreView } from "../../../store/core/view.js";

/** The id for a node that the next command makes a manager. */
export function nextMemberId(view: StoreView): MemberId {
  return formatMemberId(epochOf(view), view.sequence + 1);
}

/** @param sequence 0 for the member that starts an epoch, before its first command. */
export function formatMemberId(epoch: number, sequence: number): MemberId {
  return `${epoch}.${sequence}` as MemberId;
}

/** @returns 0 for an invalid id. */
export function epochOfMember(id: MemberId): number {
  return Number(id.split(".")[0]) || 0;
}

/** Whether it was a member and has been removed, according to this state. */
export function isRemovedMember(id: MemberId, view: StoreView, membership: Membership): boolean {
  const [epoch = Number.NaN, sequence = Number.NaN] = id.split(".").map(Number);
  const present = epochOf(view);
  const isPast = epoch < present || (epoch === present && sequence <= view.sequence);
  return isPast && !membersOf(membership).includes(id) && !belongsToNode(id, view);
}

function belongsToNode(id: MemberId, view: StoreView): boolean {
  return view.nodes().some(({ manager }) => manager?.memberId === id);
}
