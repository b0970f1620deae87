import { expect, test } from "vitest";

import { IGNORE_CASES } from "../../../test/samples/ignore-rules.js";
import { parseIgnoreRules } from "./path-patterns.js";

test.each(IGNORE_CASES)("%j ignores %s, and keeps %s", (text, ignored, kept) => {
  const rules = parseIgnoreRules(text, "file");
  expect([rules.ignores(ignored), rules.ignores(kept)]).toEqual([true, false]);
});

test.each(["a[", "[z-a]", "!"])("%s is refused", (rule) => {
  expect(() => parseIgnoreRules(`a\n${rule}`, "file")).toThrow(`file:2: ${rule} is no valid`);
});
