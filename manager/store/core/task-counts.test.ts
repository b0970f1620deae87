import * as fc from "fast-check";
import { expect, test } from "vitest";

import type { NodeId, ServiceId, TaskId } from "../../../shared/model/ids.js";
import { sampleNode, sampleTask } from "../../../test/samples/objects.js";
import { Head } from "./head.js";
import { Tables } from "./tables.js";

const SERVICES = ["s1", "s2"] as ServiceId[];
const nodeId = fc.constantFrom(...(["n1", "n2"] as NodeId[]));
const nodeChange = fc.record({
  nodeId,
  nodeState: fc.constantFrom("ready", "down", undefined),
});
const taskChange = fc.record({
  taskId: fc.constantFrom(...(["t1", "t2", "t3"] as TaskId[])),
  serviceId: fc.constantFrom(...SERVICES),
  nodeId: fc.option(nodeId, { nil: undefined }),
  desired: fc.constantFrom("running", "shutdown"),
  state: fc.constantFrom("assigned", "running", "failed", undefined),
});

test("the counts of the committed state equal those that the head gets by counting", async () => {
  await fc.assert(
    fc.property(fc.array(fc.oneof(nodeChange, taskChange), { size: "medium" }), (changes) => {
      const tables = new Tables();
      for (const change of changes) {
        if ("taskId" in change) {
          const { taskId: id, state, serviceId, desired, nodeId } = change;
          const after = state && {
            ...sampleTask({ id, state }),
            serviceId,
            desired,
            ...(nodeId && { nodeId }),
          };
          tables.setTask(id, tables.task(id), after);
        } else {
          const { nodeId: id, nodeState: state } = change;
          const after = state && {
            ...sampleNode({ id }),
            status: { state, message: "", address: "" },
          };
          tables.setNode(id, tables.node(id), after);
        }
        const head = new Head(tables);
        for (const id of SERVICES)
          expect(tables.countTasksOfService(id)).toEqual(head.countTasksOfService(id));
        expect(tables.countTasksInState("running")).toBe(head.countTasksInState("running"));
      }
    }),
  );
});
