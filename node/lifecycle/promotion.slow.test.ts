import { join } from "node:path";

import { expect, test } from "vitest";

import type { NodeId } from "../../shared/model/ids.js";
import type { NodeRole } from "../../shared/model/node.js";
import { RELAXED } from "../../test/e2e/failure-detection.js";
import { waitFor } from "../../test/setup/wait-for.js";
import { createHost, joinRequest, temporaryFolder } from "../../test/test-host.js";
import type { NodeLifecycle } from "./node-lifecycle.js";

test("every manager can be demoted and promoted, including the one that created the cluster", async () => {
  const folder = await temporaryFolder();
  const hosts = ["a", "b", "c"].map((name) => createHost(join(folder, name), { hostname: name }));
  const [first, ...others] = hosts;
  await first!.init(RELAXED);
  for (const other of others) await other.join(joinRequest(first!, "manager"));
  const clusterId = first!.node!.manager!.store.committed.cluster()!.id;
  for (const host of hosts) {
    await setRole(hosts, host, "worker");
    await waitFor(() => expect(host.node?.manager).toBeUndefined());
    await setRole(hosts, host, "manager");
    await waitFor(() => {
      expect(host.node?.manager?.store.committed.cluster()?.id).toBe(clusterId);
      const members = host.node?.manager?.raftStatus().members ?? [];
      expect(members.map(({ role }) => role).sort()).toEqual(["follower", "follower", "leader"]);
    });
  }
});

/** Through whichever of `managers` leads. */
async function setRole(
  managers: readonly NodeLifecycle[],
  host: NodeLifecycle,
  Role: NodeRole,
): Promise<void> {
  const nodeId = host.status().nodeId as NodeId;
  await waitFor(async () => {
    const changes = managers.map(async ({ node }) => {
      await node!.manager!.store.update((tx) => {
        const spec = { ...tx.view.node(nodeId)?.spec, Role };
        tx.apply({ kind: "update-node", nodeId, spec });
      });
    });
    await Promise.any(changes);
  });
}
