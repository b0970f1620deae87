import { expect, test } from "vitest";

import type { ClusterId } from "../../../../shared/model/ids.js";
import type { MemberId } from "../../../raft/core/member-id.js";
import { NO_MEMBERS } from "../../../raft/core/membership.js";
import type { StoreView } from "../../../store/core/view.js";
import { formatMemberId, isRemovedMember, nextMemberId } from "./member-ids.js";

/** A state as of command 10 of epoch 2, with one manager that command 7 added. */
const view = {
  sequence: 10,
  cluster: () => ({ id: "c" as ClusterId, epoch: 2 }),
  nodes: () => [{ manager: { memberId: "2.7", address: "" } }],
} as unknown as StoreView;

test("an id is derived from the next command", () => {
  expect(nextMemberId(view)).toBe(formatMemberId(2, 11));
});

test.each([
  ["2.7", "belongs to a node", false],
  ["2.8", "is still in the log's membership", false],
  ["2.6", "was removed", true],
  ["2.11", "may belong to a later command", false],
  ["1.99", "is of an earlier epoch", true],
  ["3.0", "is of a later epoch", false],
  ["nonsense", "is not a member id", false],
])("%s: %s", (id, _, expected) => {
  const membership = { ...NO_MEMBERS, voters: ["2.8" as MemberId] };
  expect(isRemovedMember(id as MemberId, view, membership)).toBe(expected);
});
