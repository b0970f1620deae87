import { expect, test } from "vitest";

import { majorityOf } from "../../../shared/model/quorum.js";
import type { MemberId } from "./member-id.js";
import { reachedByQuorum, voteResult } from "./quorum.js";

const ids = (letters: string): MemberId[] => letters.split("") as MemberId[];

test("a majority is more than half", () => {
  expect([1, 2, 3, 4, 5].map(majorityOf)).toEqual([1, 2, 2, 3, 3]);
});

/** Only `c` votes in both configurations. */
const JOINT = { outgoing: ids("abc"), voters: ids("cde") };

test.each([
  ["cde", 0],
  ["abc", 0],
  ["acd", 7],
  ["abde", 7],
])("in a joint configuration, entry 7 on the members %s commits up to %i", (members, index) => {
  expect(reachedByQuorum(JOINT, (id) => (members.includes(id) ? 7 : undefined))).toBe(index);
});

test.each([
  ["cde", "", "pending"],
  ["abc", "", "pending"],
  ["cde", "ab", "lost"],
  ["abc", "de", "lost"],
  ["acd", "be", "won"],
])("in a joint configuration, an election with %j for and %j against is %s", (yes, no, result) => {
  const votes = new Map(ids(yes + no).map((id) => [id, yes.includes(id)]));
  expect(voteResult(JOINT, votes)).toBe(result);
});
