import { expect, test } from "vitest";

import { listedProblems } from "./listed-problems.js";

test.each([
  ["nodes", { Kind: "node.disk", Severity: "critical" }],
  ["notes", { Kind: "node.disk", Severity: "warning" }],
  ["nodes", { Kind: "node.down", SilencedUntil: "2030-01-01T00:00:00Z" }],
  ["certificates", { Kind: "certificate.root" }],
  ["notes", { Kind: "service.crashing", Severity: "critical" }],
])("cluster check lists under %s: %j", async (part, problem) => {
  const list = { Open: [{ Cause: "It fails", Remedy: "Wait.", ...problem }], Pending: [] };
  const fleet = { onManager: () => Promise.resolve(list) };
  expect(await listedProblems(fleet as never, { managers: [] } as never)).toEqual({
    nodes: [],
    certificates: [],
    notes: [],
    [part]: [expect.stringContaining("It fails")],
  });
});
