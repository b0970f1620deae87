import { PassThrough } from "node:stream";

import { expect, test } from "vitest";

import { silentLogger } from "../../../shared/ports/logger.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { seededRandom } from "../../../shared/ports/random.js";
import { MemoryPool } from "../../../test/standbys/memory-pool.js";
import type { Snapshots } from "../pool/snapshots.js";
import { EMPTY_LEDGER } from "./core/ledger.js";
import { SnapshotCatalog } from "./snapshot-catalog.js";

const NEVER = new AbortController().signal;
const clock = new ManualClock();
const DB = { key: "db", id: "1" };

function catalogOf(snapshots: Partial<Snapshots>): SnapshotCatalog {
  return new SnapshotCatalog({
    snapshots: { ...new MemoryPool().attach().snapshots, ...snapshots },
    ledger: { current: EMPTY_LEDGER },
    clock,
    random: seededRandom("catalog"),
    logger: silentLogger,
  });
}

test("a snapshot that the pool shows counts only once it is durable", async () => {
  const synced = clock.sleep(1_000, NEVER);
  const catalog = catalogOf({ list: () => Promise.resolve([DB]), receive: () => synced });
  const received = catalog.receive(DB, new PassThrough(), NEVER);
  await catalog.refresh(NEVER);
  expect(catalog.all).toEqual([]);
  await clock.advance(1_000);
  await received;
  expect(catalog.all).toEqual([DB]);
});

test("the pool's answer counts together with the changes that were made meanwhile", async () => {
  const [dropped, added] = [
    { key: "dropped", id: "2" },
    { key: "added", id: "3" },
  ];
  const list = () => clock.sleep(1_000, NEVER).then(() => [DB, dropped]);
  const catalog = catalogOf({ list, receive: () => Promise.resolve() });
  await catalog.receive(dropped, new PassThrough(), NEVER);
  const refreshed = catalog.refresh(NEVER, "exact");
  await catalog.drop(dropped.key, NEVER);
  await catalog.receive(added, new PassThrough(), NEVER);
  await clock.advance(1_000);
  await refreshed;
  expect(catalog.all).toEqual([DB, added]);
});
