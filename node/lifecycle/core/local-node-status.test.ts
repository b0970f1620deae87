import { expect, test } from "vitest";

import { type LocalNodeFacts, localNodeStatus } from "./local-node-status.js";

const OUTSIDE: LocalNodeFacts = {
  formerNodeId: undefined,
  isChanging: false,
  isBeingRemoved: false,
};
const NODE = {
  id: "n1",
  role: "worker",
  address: "192.0.2.1",
  managers: [{ nodeId: "", address: "192.0.2.2:2377" }],
  isUnknown: false,
  isLocked: false,
  certificateProblem: undefined,
} as const;
const EXPIRED = { ...NODE, certificateProblem: "expired" };

test.each<[string, Partial<LocalNodeFacts>, string, string, RegExp]>([
  ["outside a cluster", {}, "inactive", "", /^$/],
  ["joining", { isChanging: true }, "pending", "", /^$/],
  ["after its removal", { formerNodeId: "n0" }, "error", "n0", /were stopped/],
  ["joining again after it", { formerNodeId: "n0", isChanging: true }, "pending", "", /^$/],
  ["in a cluster", { node: NODE }, "active", "n1", /^$/],
  ["leaving", { node: NODE, isChanging: true }, "active", "n1", /^$/],
  ["with an expired certificate", { node: EXPIRED }, "error", "n1", /^expired$/],
  [
    "unknown to the managers",
    { node: { ...EXPIRED, isUnknown: true } },
    "error",
    "n1",
    /^the mana/,
  ],
  [
    "that is locked",
    { node: { ...EXPIRED, isLocked: true } },
    "locked",
    "n1",
    /"docker swarm unlock"/,
  ],
  ["being removed", { node: EXPIRED, isBeingRemoved: true }, "error", "n1", /being stopped/],
])("a host %s", (_case, facts, state, nodeId, error) => {
  const status = localNodeStatus({ ...OUTSIDE, ...facts });
  expect(status).toMatchObject({ state, nodeId });
  expect(status.error).toMatch(error);
});

test("a node shows its role, address and managers", () => {
  expect(localNodeStatus({ ...OUTSIDE, node: NODE })).toMatchObject({
    role: "worker",
    nodeAddress: "192.0.2.1",
    managers: [{ nodeId: "", address: "192.0.2.2:2377" }],
  });
});
