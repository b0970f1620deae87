import { expect, test } from "vitest";

import { withKey } from "./insert-key.js";

test.each([
  ["", "s:\n  db:\n    x: true\n"],
  ["# mine", "# mine\ns:\n  db:\n    x: true\n"],
  ["# mine\nname: a", "# mine\ns:\n  db:\n    x: true\nname: a"],
  ["s:\n    web: {} # mine\n", "s:\n    db:\n      x: true\n    web: {} # mine\n"],
  ["\uFEFFs:\r\n  db:\r\n    a: b\r\n", "\uFEFFs:\r\n  db:\r\n    x: true\r\n    a: b\r\n"],
  ["s: { db: { a: b } }", 's: { db: {"x": true,  a: b } }'],
  ['{"s": {}}', '{"s": {"db": { "x": true }}}'],
  ["s:\n  db: &db\n    a: b\n  other: *db", undefined],
  ["x-a: &a {}\ns: *a", undefined],
  ["s: [", undefined],
])("%j becomes %j", (before, after) => {
  expect(withKey(before, ["s", "db", "x"])).toBe(after);
});
