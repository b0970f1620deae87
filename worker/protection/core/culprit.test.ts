import { expect, test } from "vitest";

import { findCulprit, type MemoryUser } from "./culprit.js";

function user(owner: string, usedBytes: number, more: Partial<MemoryUser> = {}): MemoryUser {
  return { owner, usedBytes, settledBytes: 0, reservedBytes: 0, isEssential: false, ...more };
}

test.each([
  ["replicas count together", [user("a", 40), user("b", 30), user("b", 30)], "b"],
  ["growth counts more than size", [user("a", 70, { settledBytes: 70 }), user("b", 30)], "b"],
  ["size still counts", [user("a", 95, { settledBytes: 95 }), user("b", 5)], "a"],
  ["a reservation protects", [user("a", 95, { reservedBytes: 95 }), user("b", 5)], "b"],
  ["a database is spared", [user("db", 70, { isEssential: true }), user("b", 30)], "b"],
  ["a database can leak", [user("db", 95, { isEssential: true }), user("b", 5)], "db"],
  ["all keep to their reservations", [user("a", 95, { reservedBytes: 100 })], undefined],
])("%s", (_, users, culprit) => {
  expect(findCulprit(users)).toBe(culprit);
});
