import { expect, test } from "vitest";

import type { ServiceId } from "../../../shared/model/ids.js";
import type { Node } from "../../../shared/model/node.js";
import { sampleNode, sampleRevision, sampleTask } from "../../../test/samples/objects.js";
import { ClusterState } from "./cluster-state.js";
import { filterFailures } from "./filters.js";

const MANY = 100;
const SERVICE = "service" as ServiceId;
const REASON = "the disk of /var/lib/docker is more than 95% full";

test("a node with a full disk takes no new tasks until it has space, and says why", () => {
  const space = sampleNode({ id: "host1", networkPlugins: [] });
  const full: Node = { ...space, description: { ...space.description, Disk: { Full: REASON } } };
  const state = new ClusterState();
  state.observe({ type: "node", after: full });
  state.observe({
    type: "revision",
    after: sampleRevision({ serviceId: SERVICE, number: 1, template: {} }),
  });
  state.observe({ type: "task", after: sampleTask({ state: "pending" }) });
  expect(state.decide(MANY, 0).refusals.map(({ reason }) => reason)).toEqual([
    "no suitable node (disk full on 1 node)",
  ]);
  const facts = state.placementFacts(SERVICE, 1, 0)!;
  const [failure] = filterFailures(facts.nodes[0]!, facts.demand, SERVICE);
  expect(failure?.reason).toBe(`takes no new tasks: ${REASON}`);
  state.observe({ type: "node", before: full, after: space });
  expect(state.decide(MANY, 0).placements).toHaveLength(1);
});
