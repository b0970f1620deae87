/** The audit log is replicated with commands and snapshots that release 0.1.0 can read. */
import { expect, test } from "vitest";

import type { AuditEntry } from "../../shared/model/audit-entry.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { createService, sampleCluster } from "../../test/store/samples.js";
import { decodeCommand, encodeCommand } from "./command-codec.js";
import { createMemoryStore } from "./memory-store.js";
import { Store } from "./store.js";

const ENTRY: Omit<AuditEntry, "atMs"> = {
  ...{ user: "alice", role: "admin", address: "192.0.2.1", agent: "docker", action: "create" },
  ...{ objectType: "service", objectId: "s1", objectName: "web", fields: "", attempts: 1 },
  outcome: "done",
};

test("an entry needs no newer format", () => {
  const audit = [{ ...ENTRY, atMs: 1.5 }];
  const command = { format: 1, atMs: 1.5, changes: [createService("web")], audit };
  const decoded = decodeCommand(encodeCommand(command));
  expect([decoded.format, decoded.audit]).toEqual([1, audit]);
});

test("entries come with their change, with none, and from a snapshot; the hash has none", async () => {
  const { store } = createMemoryStore({ clock: systemClock });
  await store.update((tx) => tx.apply({ kind: "create-cluster", cluster: sampleCluster() }));
  const before = store.stateHash();
  await store.update((tx) => tx.record({ ...ENTRY, outcome: "refused" }));
  expect(store.stateHash()).toBe(before);
  await store.update((tx) => {
    tx.apply(createService("web"));
    tx.record(ENTRY);
  });
  const failed = store.update((tx) => {
    tx.record(ENTRY);
    throw new Error("refused");
  });
  await expect(failed).rejects.toThrow("refused");
  expect(store.audit()).toMatchObject([{ outcome: "refused" }, { outcome: "done" }]);
  const restored = new Store({ clock: systemClock, logger: silentLogger });
  await restored.restore(store.snapshot().chunks);
  expect(restored.audit()).toEqual(store.audit());
  expect(restored.stateFormat).toBe(1);
});
