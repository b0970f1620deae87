import { expect, test } from "vitest";

import type { NodeDescription } from "../../../../../shared/docker-api/node-spec.js";
import type { NodeState } from "../../../../../shared/model/node.js";
import { sampleNode } from "../../../../../test/samples/objects.js";
import type { Finding, RuleInput } from "../finding.js";
import { findNetworkFaults } from "./node-network.js";

const Fault = { Cause: "has no address", Remedy: "Give it one." };
const FirewallFault = { Cause: "drops packets", Remedy: "Accept them." };

test.each<[string, NodeState, NodeDescription, Partial<Finding>[]]>([
  ["no fault", "ready", { Network: {} }, []],
  [
    "a firewall",
    "ready",
    { Network: { FirewallFault } },
    [{ subject: { Type: "node", Name: "host1" }, cause: "Host host1 drops packets" }],
  ],
  ["both faults", "ready", { Network: { Fault, FirewallFault } }, [{ remedy: "Give it one." }]],
  ["a fault during an election", "unknown", { Network: { Fault } }, [{ kind: "node.network" }]],
  ["the last report of a lost host", "down", { Network: { Fault } }, []],
  [
    "a full disk",
    "ready",
    { Network: { Fault }, Disk: { Full: "full" } },
    [{ causedBy: ["node.disk/host1"] }],
  ],
])("%s", (_what, state, description, expected) => {
  const node = { ...sampleNode({ state }), description: { Hostname: "host1", ...description } };
  const input = { view: { nodes: () => [node] } } as unknown as RuleInput;
  expect(findNetworkFaults(input)).toMatchObject(expected);
});
