import { describe, expect, test } from "vitest";

import type { NodeId } from "../../../../shared/model/ids.js";
import type { Node, NodeRole } from "../../../../shared/model/node.js";
import type { MemberId } from "../../../raft/core/member-id.js";
import {
  applyMembershipChange,
  type Membership,
  NO_MEMBERS,
} from "../../../raft/core/membership.js";
import { type MembershipStep, type MembershipView, planMembership } from "./plan-membership.js";

const [A, B, C, D] = ["1.0", "1.5", "1.8", "1.9"] as [MemberId, MemberId, MemberId, MemberId];

/** A node with this member, if it has one. */
function node(name: string, role: NodeRole, memberId: string | undefined): Node {
  return {
    id: name as NodeId,
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    spec: { Role: role },
    status: { state: "ready", message: "", address: "" },
    ...(memberId !== undefined && { manager: { memberId, address: "" } }),
  };
}

const manager = (id: MemberId): Node => node(`node-${id}`, "manager", id);
const demoted = (id: MemberId): Node => node(`node-${id}`, "worker", id);

function members(voters: readonly MemberId[], learners: readonly MemberId[] = []): Membership {
  return { ...NO_MEMBERS, voters, learners };
}

function seen(membership: Membership, options: Partial<MembershipView> = {}): MembershipView {
  return {
    id: A,
    membership,
    lastIndex: 5_000,
    matchIndex: () => 5_000,
    isUp: () => true,
    ...options,
  };
}

const change = (kind: "add-voter" | "add-learner" | "remove", id: MemberId): MembershipStep => ({
  kind: "change",
  change: { kind, id },
});

describe("one step at a time", () => {
  test.each<[string, Node[], MembershipView, MembershipStep | undefined]>([
    ["nothing to do", [manager(A), manager(B)], seen(members([A, B])), undefined],
    [
      "a new manager starts as a learner",
      [manager(A), manager(B)],
      seen(members([A])),
      change("add-learner", B),
    ],
    [
      "and becomes a voter once it has caught up",
      [manager(A), manager(B)],
      seen(members([A], [B])),
      change("add-voter", B),
    ],
    [
      "but not before",
      [manager(A), manager(B)],
      seen(members([A], [B]), { matchIndex: (id) => (id === B ? 3_999 : 5_000) }),
      { kind: "wait" },
    ],
    [
      "nor while it has no entries",
      [manager(A), manager(B)],
      seen(members([A], [B]), { lastIndex: 10, matchIndex: (id) => (id === B ? 0 : 10) }),
      { kind: "wait" },
    ],
    [
      "nor while it is unreachable",
      [manager(A), manager(B)],
      seen(members([A], [B]), { isUp: (id) => id !== B }),
      { kind: "wait" },
    ],
    [
      "a demoted manager is removed",
      [manager(A), demoted(B)],
      seen(members([A, B])),
      change("remove", B),
    ],
    [
      "and then cleared from its node",
      [manager(A), demoted(B)],
      seen(members([A])),
      { kind: "clear", nodeId: demoted(B).id },
    ],
    [
      "a member without a node is removed",
      [manager(A)],
      seen(members([A, B])),
      change("remove", B),
    ],
    [
      "a host that lost its log joins as a new member before the old one is removed",
      [manager(A), manager(B), node("third", "manager", D)],
      seen(members([A, B, C])),
      change("add-learner", D),
    ],
    [
      "a leader transfers leadership before it is removed",
      [demoted(A), manager(B)],
      seen(members([A, B])),
      { kind: "transfer-leadership", to: B },
    ],
    [
      "to the voter with the longest log",
      [demoted(A), manager(B), manager(C)],
      seen(members([A, B, C]), { matchIndex: (id) => (id === C ? 5_000 : 4_000) }),
      { kind: "transfer-leadership", to: C },
    ],
    [
      "not to an unreachable voter",
      [demoted(A), manager(B)],
      seen(members([A, B]), { isUp: (id) => id !== B }),
      { kind: "wait" },
    ],
    [
      "the last voter stays",
      [demoted(B), manager(A)],
      seen(members([B]), { id: A }),
      change("add-learner", A),
    ],
    [
      "nothing while the membership is joint",
      [manager(A)],
      seen({ ...members([A]), outgoing: [A, B] }),
      { kind: "wait" },
    ],
  ])("%s", (_, nodes, state, expected) => {
    expect(planMembership(nodes, state)).toEqual(expected);
  });
});

test("the steps lead to the desired membership, and there is always a voter", () => {
  const nodes = [demoted(A), manager(B), manager(C), node("fourth", "manager", D)];
  let membership = members([A, B]);
  let leader = A;
  let steps = 0;
  let present = nodes;
  for (;;) {
    const step = planMembership(present, seen(membership, { id: leader }));
    if (step === undefined) break;
    expect(++steps).toBeLessThan(20);
    if (step.kind === "transfer-leadership") leader = step.to;
    if (step.kind === "clear") present = present.filter(({ id }) => id !== step.nodeId);
    if (step.kind !== "change") continue;
    membership = applyMembershipChange(membership, {
      kind: "change",
      changes: [step.change],
      joint: "if-needed",
    });
    expect(membership.voters.length).toBeGreaterThan(0);
  }
  expect(membership).toEqual(members([B, C, D]));
});
