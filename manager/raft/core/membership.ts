/**
 * The membership of a Raft group and its changes: one voter at a time, or several through a joint
 * configuration, in which the old and the new majority must both agree (Ongaro's thesis, chapter
 * 4). Learners receive the log and do not vote.
 */
import type { MemberId } from "./member-id.js";
import type { JointConfig } from "./quorum.js";

/** All lists are in ascending order. */
export interface Membership extends JointConfig {
  readonly learners: readonly MemberId[];
  /** Voters of `outgoing` that become learners when the joint configuration is left. */
  readonly learnersNext: readonly MemberId[];
  /** The leader leaves the joint configuration automatically once it is applied. */
  readonly autoLeave: boolean;
}

export interface MemberChange {
  readonly kind: "add-voter" | "add-learner" | "remove";
  readonly id: MemberId;
}

export type MembershipChange =
  | {
      readonly kind: "change";
      readonly changes: readonly MemberChange[];
      /** `if-needed`: joint only for more than one change, and then left automatically. */
      readonly joint: "if-needed" | "leave-automatically" | "leave-on-request";
    }
  | { readonly kind: "leave-joint" };

export const NO_MEMBERS: Membership = {
  voters: [],
  outgoing: [],
  learners: [],
  learnersNext: [],
  autoLeave: false,
};

/** The change is invalid for the membership: a bug in the proposer, or a missing check. */
export class MembershipChangeError extends Error {
  override readonly name = "MembershipChangeError";
}

/** @throws MembershipChangeError */
export function applyMembershipChange(
  membership: Membership,
  change: MembershipChange,
): Membership {
  if (change.kind === "leave-joint") return leaveJoint(membership);
  const { changes, joint } = change;
  if (joint === "if-needed" && changes.length <= 1) return changeOne(membership, changes);
  return enterJoint(membership, changes, joint === "leave-on-request" ? "on-request" : "auto");
}

export function isJoint({ outgoing }: Membership): boolean {
  return outgoing.length > 0;
}

/** Lists the members in ascending order. Those of `learnersNext` are included, as outgoing voters. */
export function membersOf({ voters, outgoing, learners }: Membership): MemberId[] {
  return ascending([...voters, ...outgoing, ...learners]);
}

export function votersOf({ voters, outgoing }: Membership): MemberId[] {
  return ascending([...voters, ...outgoing]);
}

/** Applies changes that add or remove at most one voter: any two majorities then overlap. */
export function changeOne(membership: Membership, changes: readonly MemberChange[]): Membership {
  if (isJoint(membership)) {
    throw new MembershipChangeError("can't apply simple config change in joint config");
  }
  const next = applyChanges(membership, changes);
  const before = new Set(membership.voters);
  const after = new Set(next.voters);
  const changed =
    next.voters.filter((id) => !before.has(id)).length +
    membership.voters.filter((id) => !after.has(id)).length;
  if (changed > 1) {
    throw new MembershipChangeError("more than one voter changed without entering joint config");
  }
  return next;
}

/** Enters a joint configuration of `voters`, the new set, and `outgoing`, the old one. */
export function enterJoint(
  membership: Membership,
  changes: readonly MemberChange[],
  leave: "auto" | "on-request",
): Membership {
  if (isJoint(membership)) throw new MembershipChangeError("config is already joint");
  if (membership.voters.length === 0) {
    throw new MembershipChangeError("can't make a zero-voter config joint");
  }
  const joint = { ...membership, outgoing: membership.voters };
  return { ...applyChanges(joint, changes), autoLeave: leave === "auto" };
}

export function leaveJoint(membership: Membership): Membership {
  if (!isJoint(membership)) throw new MembershipChangeError("can't leave a non-joint config");
  const { voters, learners, learnersNext } = membership;
  return { ...NO_MEMBERS, voters, learners: ascending([...learners, ...learnersNext]) };
}

function applyChanges(membership: Membership, changes: readonly MemberChange[]): Membership {
  const next = changes.reduce(applyChange, membership);
  if (next.voters.length === 0) throw new MembershipChangeError("removed all voters");
  return next;
}

function applyChange(membership: Membership, { kind, id }: MemberChange): Membership {
  const { outgoing, voters, learners, learnersNext } = without(membership, id);
  const rest = { ...membership, voters, learners, learnersNext };
  switch (kind) {
    case "add-voter":
      return { ...rest, voters: ascending([...voters, id]) };
    case "remove":
      return rest;
    case "add-learner":
      if (membership.learners.includes(id)) return membership;
      // A member is never voter and learner at once: an outgoing voter becomes a learner when the
      // joint configuration is left.
      return outgoing.includes(id)
        ? { ...rest, learnersNext: ascending([...learnersNext, id]) }
        : { ...rest, learners: ascending([...learners, id]) };
  }
}

function without(membership: Membership, id: MemberId): Membership {
  const others = (ids: readonly MemberId[]): MemberId[] => ids.filter((other) => other !== id);
  return {
    ...membership,
    voters: others(membership.voters),
    learners: others(membership.learners),
    learnersNext: others(membership.learnersNext),
  };
}

/** Sorts the ids, and drops duplicates. */
function ascending(ids: readonly MemberId[]): MemberId[] {
  return [...new Set(ids)].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
}
