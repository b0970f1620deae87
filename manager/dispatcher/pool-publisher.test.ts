import { expect, onTestFinished, test } from "vitest";

import type { NodeId } from "../../shared/model/ids.js";
import type { StoredRecord } from "../../shared/records/record.js";
import type { Standby } from "../../shared/records/volume.js";
import { DispatcherWorld } from "../../test/dispatcher-world.js";
import { current, record } from "../../test/setup/volume-sketch.js";

test("a standby gets its replication and its revocation, also from a new leader, which knows its port", async () => {
  const world = await DispatcherWorld.start();
  onTestFinished(() => world.stop());
  const primaryId = await world.node();
  const receiverId = await world.node();
  const put = (kind: string, key: string, facts: object) => {
    const times = { version: 1, createdAtMs: 0, updatedAtMs: 0 };
    const storedRecord = { id: `${kind}/${key}`, uid: key, kind, key, facts, data: "", ...times };
    return world.apply({ kind: "put-record", storedRecord: storedRecord as StoredRecord });
  };
  const putVolume = (standby?: Standby) => {
    const { key, ...facts } = record("data", ["db.1"], [current("c", primaryId)], { epoch: 3 });
    return put("volume", key, { ...facts, ...(standby && { standby }) });
  };
  const connect = async (nodeId: NodeId) => {
    const agent = world.agent(nodeId);
    agent.hello({ description: { Pool: { Port: 2378 } } });
    await world.advanceUntil(agent.next("welcome"));
    return async () => (await world.advanceUntil(agent.next("assignments"))).set.pool;
  };
  let nextPool = await connect(receiverId);
  expect(await nextPool()).toBeUndefined();

  const node = { id: receiverId, hostname: "host", copyId: "c", leaseId: "lease", sinceMs: 0 };
  await putVolume({ maxAgeMs: 60_000, stack: "shop", node });
  const volume = { key: "data", name: "data", copyId: "c", leaseId: "lease" };
  const replication = { primaryId, receiverId, address: "127.0.0.1:2378", setName: "stack.shop" };
  expect((await nextPool())?.replications).toEqual([{ ...replication, volumes: [volume] }]);

  const request = { operation: "restore", by: "recovery", volumes: ["data"], nodeId: receiverId };
  const initial = { id: "op", startedAtMs: 0, epoch: 3, step: "" };
  await put("volume-operation", "op", { ...request, ...initial, revokes: ["lease"] });
  const revoked = [{ ...replication, volumes: [{ ...volume, revokedBy: "op" }] }];
  expect((await nextPool())?.replications).toEqual(revoked);

  await world.endTerm();
  world.startTerm();
  const ofPrimary = await connect(primaryId);
  expect((await ofPrimary())?.replications).toEqual(revoked);
  nextPool = await connect(receiverId);
  expect((await nextPool())?.replications).toEqual(revoked);
  await putVolume();
  expect(await nextPool()).toBeUndefined();
});
