import { describe, expect, test } from "vitest";

import { InterpolationError, substitute } from "./interpolate.js";

const VARIABLES = new Map([
  ["SET", "value"],
  ["EMPTY", ""],
]);

function replaced(text: string): { text: string; unset: string[] } {
  const unset: string[] = [];
  const onUnset = (name: string): void => void unset.push(name);
  return { text: substitute(text, { variables: VARIABLES, onUnset }), unset };
}

describe("a variable", () => {
  test.each([
    ["$SET-suffix", "value-suffix"],
    ["${SET}", "value"],
    ["$$SET $${SET}", "$SET ${SET}"],
    ["${EMPTY:-fallback}", "fallback"],
    ["${EMPTY-fallback}", ""],
    ["${UNSET-fallback}", "fallback"],
    ["${UNSET:-${SET}}", "value"],
    ["${UNSET:-${EMPTY:-${SET}!}}", "value!"],
    ["${SET:+other}${EMPTY:+other}${EMPTY+other}", "otherother"],
    ["${SET:?must be set}", "value"],
    ["${EMPTY?must be set}", ""],
    ["a $ b, $1, 100$", "a $ b, $1, 100$"],
    ["{{.Task.Slot}}", "{{.Task.Slot}}"],
    ["${UNSET:-a=b:c}", "a=b:c"],
  ])("%s", (text, expected) => {
    expect(replaced(text)).toEqual({ text: expected, unset: [] });
  });

  test("that is unset becomes nothing, and is reported", () => {
    expect(replaced("[${UNSET}$OTHER]")).toEqual({ text: "[]", unset: ["UNSET", "OTHER"] });
  });

  test.each([
    ["${SET", "${ without a closing brace"],
    ["${}", "is not a variable"],
    ["${SET/a/b}", "${SET/a/b} is not a variable"],
    ["${EMPTY:?set it}", "the variable EMPTY is required: set it"],
    ["${UNSET?}", "the variable UNSET is required"],
    ["${A:-".repeat(50) + "}".repeat(50), "nested too deeply"],
  ])("%s is an error", (text, message) => {
    expect(() => replaced(text)).toThrow(InterpolationError);
    expect(() => replaced(text)).toThrow(message);
  });
});
