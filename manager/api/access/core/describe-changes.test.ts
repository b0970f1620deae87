import { expect, test } from "vitest";

import { systemClock } from "../../../../shared/ports/system-clock.js";
import {
  createService,
  sampleCluster,
  sampleRevision,
  sampleSecret,
  sampleService,
} from "../../../../test/store/samples.js";
import type { Change } from "../../../store/core/change.js";
import { createMemoryStore } from "../../../store/memory-store.js";
import { describeChanges } from "./describe-changes.js";

const { store } = createMemoryStore({ clock: systemClock });

/** Type, name, action and fields of each entry. */
async function auditOf(...changes: readonly Change[]): Promise<readonly string[]> {
  return await store.update((tx) => {
    for (const change of changes) tx.apply(change);
    return describeChanges(tx.view, tx.changes).map(
      ({ action, fields, objectName, objectType }) =>
        `${action} ${objectType} ${objectName}: ${fields}`,
    );
  });
}

test("each kind of change has its object, and the names of the fields without any value", async () => {
  const cluster = sampleCluster();
  const { id } = sampleService("web");
  const secret = sampleSecret("password");
  const template = { ContainerSpec: { Image: "image:2", Env: ["TOKEN=hunter2"] } };
  const certificate = { id: "ab", name: "alice", role: "viewer", createdAtMs: 1, expiresAtMs: 9 };
  const clientCertificates = [certificate] as never;
  expect([
    ...(await auditOf({ kind: "create-cluster", cluster })),
    ...(await auditOf(createService("web"))),
    ...(await auditOf({
      kind: "update-service",
      serviceId: id,
      frame: { Name: "web", Labels: { secret: "hunter2" }, Mode: { Replicated: { Replicas: 3 } } },
      revision: 2,
      newRevision: { ...sampleRevision("web", 2), template },
    })),
    ...(await auditOf({ kind: "create-secret", secret })),
    ...(await auditOf({ kind: "remove-secret", secretId: secret.id })),
    ...(await auditOf({ kind: "update-cluster", joinTokens: { worker: "x", manager: "y" } })),
    ...(await auditOf({ kind: "update-cluster", clientCertificates })),
    ...(await auditOf({
      kind: "update-cluster",
      clientCertificates: [{ ...certificate, revokedAtMs: 5 }] as never,
    })),
  ]).toEqual([
    "create swarm : ",
    "create service web: ",
    "update service web: Labels, Mode, TaskTemplate.ContainerSpec.Env, TaskTemplate.ContainerSpec.Image",
    "create secret password: ",
    "remove secret password: ",
    "update swarm : JoinTokens.manager, JoinTokens.worker",
    "create client-cert alice: ",
    "remove client-cert alice: ",
  ]);
});

test("a command that changes many objects has a limited number of entries", async () => {
  const names = Array.from({ length: 25 }, (_, at) => `many${at}`);
  const entries = await auditOf(...names.map(createService));
  expect(entries).toHaveLength(10);
  expect(entries.at(-1)).toBe("create service 16 others: ");
});
