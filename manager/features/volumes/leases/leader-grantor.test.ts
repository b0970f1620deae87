import { expect, test } from "vitest";

import type { NodeId } from "../../../../shared/model/ids.js";
import { ManualClock } from "../../../../shared/ports/manual-clock.js";
import type { Volume } from "../../../../shared/records/volume.js";
import type { Recovery } from "../../../../shared/records/volume-operation.js";
import { LEASE_END_MS } from "../../../../shared/standby/lease-grantor.js";
import { current, record } from "../../../../test/setup/volume-sketch.js";
import { createMemoryStore } from "../../../store/memory-store.js";
import { createRecord } from "../../../store/records/write-records.js";
import { putVolume } from "../records/write-volumes.js";
import { LeaderGrantor } from "./leader-grantor.js";

const PRIMARY = "n1" as NodeId;
const STANDBY = { id: "n2" as NodeId, hostname: "n2", copyId: "a", leaseId: "lease", sinceMs: 0 };

function volumeWith(copies: Volume["copies"]): Volume {
  const standby = { maxAgeMs: 60_000, stack: "app", node: STANDBY };
  return record("data", ["db.1"], copies, { standby });
}

async function setUp() {
  const clock = new ManualClock();
  const { store } = createMemoryStore({ clock });
  await store.update((tx) => putVolume(tx, volumeWith([current("a", PRIMARY)])));
  const manager = { leads: true, duringRead: (): unknown => undefined };
  const grantor = new LeaderGrantor({
    store,
    clock,
    leads: () => manager.leads,
    catchUp: async () => {
      await manager.duringRead();
    },
  });
  const revoke = () =>
    store.update((tx) => {
      const facts: Recovery = {
        id: "recovery",
        operation: "restore",
        by: "recovery",
        volumes: ["data"],
        nodeId: STANDBY.id,
        epoch: 0,
        startedAtMs: 0,
        step: "",
        revokes: ["lease"],
      };
      createRecord(tx, { kind: "volume-operation", key: facts.id, facts });
    });
  const renew = async (nodeId: NodeId, leaseIds: string[]) =>
    (await grantor.renew(nodeId, { leaseIds, surrendered: [] })).grantedIds;
  return { clock, grantor, manager, renew, revoke, store };
}

test("the leader grants a recorded lease only to the node with its copy", async () => {
  const { renew, store } = await setUp();
  expect(await renew(PRIMARY, ["lease", "unknown"])).toEqual(["lease"]);
  expect(await renew(STANDBY.id, ["lease"])).toEqual([]);
  const copies = [current("a", PRIMARY, { role: "kept" }), current("b", PRIMARY)];
  await store.update((tx) => putVolume(tx, volumeWith(copies)));
  expect(await renew(PRIMARY, ["lease"])).toEqual([]);
});

test("a revocation that the read brings is obeyed", async () => {
  const { manager, renew, revoke } = await setUp();
  manager.duringRead = revoke;
  expect(await renew(PRIMARY, ["lease"])).toEqual([]);
});

test("a manager that is deposed during the read grants nothing", async () => {
  const { manager, renew } = await setUp();
  manager.duringRead = () => (manager.leads = false);
  expect(await renew(PRIMARY, ["lease"])).toEqual([]);
});

test("a new term waits from its start, because another leader may have granted", async () => {
  const { clock, grantor, revoke } = await setUp();
  await revoke();
  await clock.advance(60_000);
  const ended = grantor.startTerm().untilEnded(["lease"], new AbortController().signal);
  const endedMs = ended.then(() => clock.nowMs());
  await clock.advance(60_000);
  expect(await endedMs).toBe(60_000 + LEASE_END_MS);
});
