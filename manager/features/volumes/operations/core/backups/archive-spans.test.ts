import { expect, test } from "vitest";

import { hasAllCommits } from "./archive-spans.js";

test.each([
  [{ toMs: 5 }, 5, true],
  [{ toMs: 5 }, 6, false],
  [{ toMs: 5 }, undefined, true],
  [{ reachedMs: 5 }, 5, true],
  [{ reachedMs: 5 }, 6, false],
  [{ reachedMs: 5 }, undefined, false],
  [{ reachedMs: 3, toMs: 5 }, 3, true],
  [{ reachedMs: 3, toMs: 5 }, 4, false],
  [{}, 2, false],
])("a span with %j has all commits up to %s: %s", (end, untilMs, expected) => {
  expect(hasAllCommits({ id: "a", fromMs: 1, bytes: 1, ...end }, untilMs)).toBe(expected);
});
