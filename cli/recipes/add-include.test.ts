import { expect, test } from "vitest";

import { withInclude } from "./add-include.js";

test.each([
  [
    "# mine\nname: a\nservices: {} # none",
    "# mine\nname: a\ninclude:\n  - p\n\nservices: {} # none",
  ],
  ["\uFEFFservices: {}\r\n", "\uFEFFinclude:\r\n  - p\r\n\r\nservices: {}\r\n"],
  ["---\n  name: a\n---\nb: c", "---\n  include:\n    - p\n\n  name: a\n---\nb: c"],
  ["include:\n    - path: a\n", "include:\n    - p\n    - path: a\n"],
  ["include:\n- a\n", "include:\n- p\n- a\n"],
  ["include: [a]", 'include: ["p", a]'],
  ["include: []", 'include: ["p"]'],
  ['{"services": {}}', '{"include": ["p"], "services": {}}'],
  ["x-a: &a [a]\ninclude: *a", undefined],
  ["name: a\rservices: {}\r", undefined],
])("%j becomes %j", (before, after) => {
  expect(withInclude(before, "p")).toBe(after);
});
