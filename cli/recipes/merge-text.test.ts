import fc from "fast-check";
import { expect, test } from "vitest";

import { linesOf, mergeText } from "./merge-text.js";

const MARKERS: Record<string, string> = {
  "<": "<<<<<<< yours",
  "=": "=======",
  ">": ">>>>>>> recipe",
};

/** Each character is a line. */
const text = (lines: string | undefined) =>
  lines?.replaceAll(/./g, (line) => `${MARKERS[line] ?? line}\n`);

test.each([
  ["abc", "Abc", "abC", "AbC"],
  ["abc", "aXc", "aXc", "aXc"],
  ["abcde", "aXcde", "aXcdE", "aXcdE"],
  ["abc", "aXc", "aYc", "a<X=Y>c"],
  ["abc", "ac", "aYc", "a<=Y>c"],
  ["a", "a1X2", "a1Y2", "a1<X=Y>2"],
  [undefined, "aXc", "aYc", "a<X=Y>c"],
  ["a", "a", undefined, undefined],
  ["a", undefined, "a", undefined],
  ["a", undefined, "b", "b"],
])("%s, changed to %s and to %s, becomes %s", (base, yours, recipe, merged) => {
  expect(mergeText({ base: text(base), yours: text(yours), recipe: text(recipe) })).toBe(
    text(merged),
  );
});

test("no line that either side has added is lost", () => {
  const texts = fc.stringMatching(/^[a-h]{0,10}$/).map((lines) => text(lines) ?? "");
  fc.assert(
    fc.property(texts, texts, texts, (base, yours, recipe) => {
      const added = linesOf(yours + recipe).filter((line) => !base.includes(line));
      expect(linesOf(mergeText({ base, yours, recipe }) ?? "")).toEqual(
        expect.arrayContaining(added),
      );
    }),
  );
});
