import { expect, test } from "vitest";

import { isNestedTooDeeply } from "./yaml-problems.js";

const nested = (depth: number): string =>
  Array.from({ length: depth }, (_, level) => `${" ".repeat(level)}a:\n`).join("");

test.each([
  ["lists in one line", "[".repeat(20_000), true],
  ["items in one line", "- ".repeat(20_000), true],
  ["mappings", nested(500), true],
  ["a hundred levels", nested(100), false],
  ["many values", "a: [1, {b: c}]\n".repeat(1_000), false],
  ["brackets in text", `a: "${"[".repeat(20_000)}"`, false],
])("%s", (_name, text, expected) => {
  expect(isNestedTooDeeply(text)).toBe(expected);
});
