import { expect, test } from "vitest";

import { sampleNode } from "../../test/samples/objects.js";
import { spreadValue } from "./spread-label.js";

test.each([
  ["node.labels.zone", "a"],
  ["NODE.Labels.zone", "a"],
  ["node.labels.rack", ""],
  ["node.id", "node1"],
  ["node.hostname", "node1"],
  ["zone", ""],
])("spread=%s puts a node into the group %j", (descriptor, group) => {
  const node = { ...sampleNode(), spec: { Labels: { zone: "a" } } };
  expect(spreadValue(descriptor, node)).toBe(group);
});
