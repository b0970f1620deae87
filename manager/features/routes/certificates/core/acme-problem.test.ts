import { expect, test } from "vitest";

import { describeProblem } from "./acme-problem.js";

test.each([
  [{ detail: "too\n\u001Bmany" }, "too many"],
  [
    { detail: "see the subproblems", subproblems: [{ detail: "CAA forbids it" }, null, {}] },
    "see the subproblems; CAA forbids it",
  ],
  [{ detail: "invalid: bad name", subproblems: [{ detail: "bad name" }] }, "invalid: bad name"],
  [{ type: "urn:ietf:params:acme:error:caa" }, "urn:ietf:params:acme:error:caa"],
  [{ detail: 7, subproblems: "none" }, undefined],
])("%j is described as %j", (problem, expected) => {
  expect(describeProblem(problem)).toBe(expected);
});
