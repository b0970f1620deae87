// Labels and environment variables, merged from flags and files.
import { describe, expect, test } from "vitest";

import { collectVariables, toMap } from "./key-values.js";

test("the last value of a key wins", () => {
  expect(toMap(["a=1", "b", "a=2", "c=x=y"])).toEqual({ a: "2", b: "", c: "x=y" });
});

describe("variables from files and flags", () => {
  const env = { EMPTY: "" };

  test("keep their order, and later ones replace earlier ones", () => {
    const file = new Map(Object.entries({ B: "2", A: "3" }));
    expect(collectVariables([file], ["C=4", "B=5", "EMPTY", "UNKNOWN"], env)).toEqual([
      "A=3",
      "C=4",
      "B=5",
      "EMPTY=",
      "UNKNOWN",
    ]);
  });
});
