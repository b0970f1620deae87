/** Tasks on encrypted networks run only where the kernel can encrypt. */
import { expect, test } from "vitest";

import type { NodeId, ServiceId } from "../../../shared/model/ids.js";
import { ENCRYPTION_LABEL, ENCRYPTION_PLUGIN, type Node } from "../../../shared/model/node.js";
import { STATE_FORMAT } from "../../../shared/rpc/state-format.js";
import { sampleNode, sampleRevision, sampleTask } from "../../../test/samples/objects.js";
import { sampleNetwork } from "../../../test/store/samples.js";
import { ClusterState } from "./cluster-state.js";
import { filterFailures } from "./filters.js";

const MANY = 100;
const VAULT = sampleNetwork("vault", { spec: { Name: "vault", Options: { encrypted: "" } } });
const OPEN = sampleNetwork("open", { vni: 4_097 });
const RELEASE = { Version: "1.0.0", StateFormat: STATE_FORMAT };

const able = sampleNode({
  id: "able",
  release: RELEASE,
  networkPlugins: ["overlay", ENCRYPTION_PLUGIN],
});
const unable = withLabel(
  sampleNode({ id: "unable", release: RELEASE, networkPlugins: ["overlay"] }),
  "unavailable: its kernel lacks IPsec ESP",
);
const outdated = sampleNode({ id: "outdated", networkPlugins: ["overlay"] });

function withLabel(node: Node, label: string): Node {
  const engine = { ...node.description?.Engine, Labels: { [ENCRYPTION_LABEL]: label } };
  return { ...node, description: { ...node.description, Engine: engine } };
}

/** Two tasks on the network, on these nodes. */
function clusterWith(nodes: readonly Node[], network = VAULT): ClusterState {
  const state = new ClusterState();
  for (const after of [VAULT, OPEN]) state.observe({ type: "network", after });
  for (const after of nodes) state.observe({ type: "node", after });
  const template = { Networks: [{ Target: network.id }] };
  const revision = sampleRevision({ serviceId: "service" as ServiceId, number: 1, template });
  state.observe({ type: "revision", after: revision });
  for (const slot of [1, 2])
    state.observe({ type: "task", after: sampleTask({ slot, state: "pending" }) });
  return state;
}

test("a task on an encrypted network is placed where the kernel can encrypt", () => {
  const { placements } = clusterWith([able, unable, outdated]).decide(MANY, 0);
  expect(placements.map(({ nodeId }) => nodeId)).toEqual(["able", "able"]);
  const others = clusterWith([unable, outdated], OPEN).decide(MANY, 0).placements;
  expect(new Set(others.map(({ nodeId }) => nodeId))).toEqual(new Set(["unable", "outdated"]));
});

test("a task without such a node says why, and each node does", () => {
  const state = clusterWith([unable, outdated]);
  expect(state.decide(MANY, 0).refusals.map(({ reason }) => reason)).toEqual([
    "no suitable node (release of Skep without encrypted networks on 1 node; kernel lacks IPsec ESP on 1 node)",
  ]);
  const facts = state.placementFacts("service" as ServiceId, 1, 0);
  const reasons = facts?.nodes.map((load) => [
    load.node.id,
    filterFailures(load, facts.demand, "service" as ServiceId)[0]?.reason,
  ]);
  expect(reasons).toEqual([
    ["unable", "cannot encrypt networks: its kernel lacks IPsec ESP"],
    ["outdated", "runs a release of Skep without encrypted networks (the first one): update it"],
  ] satisfies [string, string][]);
});

test("waiting tasks are placed once a node can encrypt", () => {
  const state = clusterWith([unable]);
  expect(state.decide(MANY, 0).placements).toEqual([]);
  state.observe({ type: "node", before: unable, after: { ...able, id: "unable" as NodeId } });
  expect(state.decide(MANY, 0).placements).toHaveLength(2);
});
