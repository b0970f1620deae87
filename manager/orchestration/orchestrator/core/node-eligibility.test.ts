import { expect, test } from "vitest";

import { parseConstraints } from "../../../../shared/model/constraint.js";
import { type NodeSketch, sampleNode, sampleTask } from "../../../../test/samples/objects.js";
import { affectsEligibility, type NodeEligibility, nodeEligibility } from "./node-eligibility.js";

test.each<[string, NodeSketch | "removed", string[], NodeEligibility]>([
  ["ready and active", {}, [], "eligible"],
  ["down", { state: "down" }, [], "lost"],
  ["down and drained", { state: "down", availability: "drain" }, [], "lost"],
  ["removed", "removed", [], "lost"],
  ["without a session under this leader yet", { state: "unknown" }, [], "eligible"],
  ["drained", { availability: "drain" }, [], "leaving"],
  ["paused", { availability: "pause" }, [], "eligible"],
  ["fits its constraint", { labels: { zone: "a" } }, ["node.labels.zone == a"], "eligible"],
  ["no longer fits", { labels: { zone: "b" } }, ["node.labels.zone == a"], "leaving"],
  [
    "no longer fits, but is paused",
    { labels: { zone: "b" }, availability: "pause" },
    ["node.labels.zone == a"],
    "eligible",
  ],
])("a task on a node that is %s", (_, sketch, constraints, expected) => {
  const node = sketch === "removed" ? undefined : sampleNode(sketch);
  const task = sampleTask({ node: "node1" });
  expect(nodeEligibility(task, node, parseConstraints(constraints))).toBe(expected);
});

test("a task without a node is always eligible", () => {
  expect(nodeEligibility(sampleTask({ state: "pending" }), undefined, [])).toBe("eligible");
});

test("a new status message of a node does not affect its tasks", () => {
  const before = sampleNode({});
  const after = { ...before, status: { ...before.status, message: "other" } };
  expect(affectsEligibility(before, after)).toBe(false);
  expect(affectsEligibility(before, sampleNode({ state: "down" }))).toBe(true);
});
