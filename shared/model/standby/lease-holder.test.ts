import { expect, test } from "vitest";

import type { NodeId } from "../ids.js";
import { holderOnStandby } from "./lease-holder.js";

test.each([
  ["a listed lease", "b", { leaseId: "lease" }, { nodeId: "a" }],
  [
    "a revoked lease",
    "b",
    { leaseId: "lease", revokedBy: "recovery" },
    { nodeId: "a", revokedBy: "recovery" },
  ],
  ["a lease that was replaced", "b", { leaseId: "other" }, undefined],
  ["a receiver that is not the standby", "b", {}, undefined],
  ["the primary itself", "a", { leaseId: "lease" }, undefined],
])("the holder of %s", (_, nodeId, lease, holder) => {
  const volumes = [{ key: "data", name: "data", copyId: "copy", ...lease }];
  const nodes = { primaryId: "a" as NodeId, receiverId: "b" as NodeId };
  const replications = [{ ...nodes, address: "b:2377", setName: "app", volumes }];
  const assignments = { replications, currentCopies: [] };
  expect(holderOnStandby(assignments, nodeId as NodeId, "lease")).toEqual(holder);
});
