/** Rotation of the root certificate on hosts in this process. */
import { writeFile } from "node:fs/promises";

import { expect, onTestFinished, test } from "vitest";

import type { CAConfig } from "../../shared/docker-api/swarm-spec.js";
import type { Cluster } from "../../shared/model/cluster.js";
import type { NodeId } from "../../shared/model/ids.js";
import { RELAXED } from "../../test/e2e/failure-detection.js";
import { waitFor } from "../../test/setup/wait-for.js";
import { createHost, joinRequest, temporaryFolder } from "../../test/test-host.js";
import type { NodeLifecycle } from "./node-lifecycle.js";

const clusterOf = (host: NodeLifecycle): Cluster => host.node!.manager!.store.committed.cluster()!;
const rootOf = (host: NodeLifecycle): string => host.node!.identity.rootPem;

/** As `POST /swarm/update` does it. */
async function update(host: NodeLifecycle, ca: CAConfig): Promise<void> {
  const manager = host.node!.manager!;
  const { caConfig, ...roots } = await manager.issuer.planRootChange(ca);
  await manager.store.update((tx) => {
    const { spec } = tx.view.cluster()!;
    const CAConfig = { ...spec.CAConfig, ...caConfig };
    tx.apply({ kind: "update-cluster", spec: { ...spec, CAConfig }, ...roots });
  });
}

async function rotate(host: NodeLifecycle): Promise<void> {
  await update(host, { ForceRotate: (clusterOf(host).spec.CAConfig?.ForceRotate ?? 0) + 1 });
}

/** Ids of the nodes whose sessions ended. */
function lostSessions(host: NodeLifecycle): readonly NodeId[] {
  const lost: NodeId[] = [];
  const watch = host.node!.manager!.store.watch(({ events }) => {
    for (const event of events) {
      if (event.type === "node" && event.after?.status.state === "down") lost.push(event.after.id);
    }
  });
  onTestFinished(() => watch.close());
  return lost;
}

test("every host gets a certificate from the new root, and none is disconnected", async () => {
  const folder = await temporaryFolder();
  const names = ["manager1", "manager2", "manager3", "worker1"];
  const hosts = names.map((hostname) => createHost(`${folder}/${hostname}`, { hostname }));
  const [first, second, third, worker] = hosts as [NodeLifecycle, ...NodeLifecycle[]] as [
    NodeLifecycle,
    NodeLifecycle,
    NodeLifecycle,
    NodeLifecycle,
  ];
  // Failure detection keeps its defaults, so that a node without a session is noticed.
  await first.init({ Spec: { ...RELAXED.Spec, Dispatcher: {} } });
  for (const manager of [second, third]) await manager.join(joinRequest(first, "manager"));
  await worker.join(joinRequest(first));
  const before = clusterOf(first);
  const lost = lostSessions(first);

  await rotate(first);
  expect(clusterOf(first).rootRotation).toBeDefined();
  await waitFor(() => expect(clusterOf(first).rootRotation).toBeUndefined());
  const after = clusterOf(first);
  expect(after.authority.certificatePem).not.toBe(before.authority.certificatePem);
  expect(after.joinTokens.worker.split("-")[2]).not.toBe(before.joinTokens.worker.split("-")[2]);
  await waitFor(() => {
    expect(new Set(hosts.map(rootOf))).toEqual(new Set([after.authority.certificatePem]));
  });
  expect(lost).toEqual([]);

  // New connections work, too: a host that missed the end, and one that joins with the new token.
  await worker.close();
  await writeFile(`${folder}/worker1/certificates/root.pem`, before.authority.certificatePem);
  const again = createHost(`${folder}/worker1`, { hostname: "worker1" });
  await again.resume();
  const late = createHost(`${folder}/worker2`, { hostname: "worker2" });
  await expect(
    late.join({ ...joinRequest(first), JoinToken: before.joinTokens.worker }),
  ).rejects.toThrow("belongs to another cluster");
  await late.join(joinRequest(first));
  expect(rootOf(late)).toBe(after.authority.certificatePem);
  await waitFor(() => expect(again.status().state).toBe("active"));
  await waitFor(() => expect(rootOf(again)).toBe(after.authority.certificatePem));
});

test("a backup of a cluster whose root key is elsewhere is restored with a new root", async () => {
  const folder = await temporaryFolder();
  const first = createHost(`${folder}/first`);
  await first.init({});
  const { authority, id } = clusterOf(first);
  await first.node!.manager!.store.update((tx) => {
    tx.apply({ kind: "update-cluster", authority: { ...authority, keyPem: "" } });
  });
  const { content } = first.node!.manager!.backup();
  const fresh = createHost(`${folder}/fresh`);
  await fresh.restore(content, {});
  expect(clusterOf(fresh).id).toBe(id);
  expect(rootOf(fresh)).toBe(clusterOf(fresh).authority.certificatePem);
  expect(rootOf(fresh)).not.toBe(authority.certificatePem);
  const late = createHost(`${folder}/late`);
  await late.join(joinRequest(fresh));
});
