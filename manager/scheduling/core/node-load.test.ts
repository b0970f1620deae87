import { expect, test } from "vitest";

import { NO_RESOURCES } from "../../../shared/model/resources.js";
import { sampleNode } from "../../../test/samples/objects.js";
import { NodeLoad } from "./node-load.js";

test("a node has room for the memory that it offers, which is all in release 0.4.0", () => {
  const node = sampleNode({ memoryBytes: 1_000 });
  const load = new NodeLoad(node, 0);
  expect(load.hasRoomFor({ ...NO_RESOURCES, memoryBytes: 1_000 })).toBe(true);
  load.updateNode({
    ...node,
    description: { ...node.description, Protection: { OfferedBytes: 600 } },
  });
  expect(load.available.memoryBytes).toBe(600);
});
