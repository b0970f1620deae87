/** Records in their table, in the secrets of release 0.3.0, and on the way from there. */
import { join } from "node:path";

import * as fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";

import { ManualClock } from "../../../shared/ports/manual-clock.js";
import type { StoredRecord } from "../../../shared/records/record.js";
import { readDescription, RELEASES_FOLDER } from "../../../test/compat/releases.js";
import { testLogger } from "../../../test/setup/bug-watch.js";
import { waitFor } from "../../../test/setup/wait-for.js";
import {
  ADD_OLD_MANAGER,
  migrateRecords,
  UPGRADE_MANAGER,
} from "../../../test/store/old-manager.js";
import { sampleSecret } from "../../../test/store/samples.js";
import { change } from "../../../test/store/writes.js";
import { recordMigrator } from "../../leader/earlier-releases/record-migrator.js";
import { runLoops } from "../../leader/loops/control-loop.js";
import { createMemoryStore } from "../memory-store.js";
import type { Transaction } from "../store-access.js";
import { findRecord, listRecords } from "./core/read-records.js";
import { privateText } from "./private-text.js";
import { createRecord, removeRecord, updateRecord } from "./write-records.js";

const kind = "acme-order";

function newStore(clock = new ManualClock()) {
  return createMemoryStore({ clock }).store;
}

function create(key: string, text = "") {
  return (tx: Transaction) =>
    createRecord(tx, { kind, key, facts: { account: "a" }, privateText: text });
}

function lasting({ createdAtMs, data, facts, id, uid, version }: StoredRecord) {
  return { createdAtMs, data, facts, id, uid, version };
}

test("an update keeps the private part and the other facts, and misses a replaced record", async () => {
  const store = newStore();
  const find = () => findRecord(store.committed, kind, "k")!;
  await store.update(create("k", "clé"));
  const first = find();
  await store.update((tx) => updateRecord(tx, first, { url: "u" }));
  expect([find().facts, privateText(find())]).toEqual([{ account: "a", url: "u" }, "clé"]);
  await store.update((tx) => updateRecord(tx, first, { url: "u" }));
  expect([find().version, store.committed.sequence]).toEqual([2, 2]);

  await store.update(create("k"));
  await store.update((tx) => updateRecord(tx, first, { url: "u" }));
  expect([find().facts, find().data]).toEqual([{ account: "a" }, ""]);
});

test("facts that do not match the schema of their kind are refused", async () => {
  const store = newStore();
  await store.update(create("k"));
  const record = findRecord(store.committed, kind, "k")!;
  await expect(
    store.update((tx) => updateRecord(tx, record, { account: undefined })),
  ).rejects.toThrow("invalid record acme-order/k: account: is missing");
  expect(store.committed.records()).toEqual([record]);
});

test("the same writes give the same records, whenever the last manager is upgraded", async () => {
  const write = fc
    .tuple(fc.constantFrom("a", "A", ""), fc.constantFrom("", "x", "y"), fc.nat(3))
    .map(([key, text, choice]) => (tx: Transaction) => {
      const record = findRecord(tx.view, kind, key);
      if (choice === 0) removeRecord(tx, kind, key);
      else if (choice === 1 || !record) create(key, text)(tx);
      else updateRecord(tx, record, { url: text || undefined });
    });
  const writes = fc.array(write);
  await fc.assert(
    fc.property(writes, writes, writes, async (mixed, upgraded, migrated) => {
      const [store, plain] = [newStore(), newStore()];
      const applyToBoth = async (all: typeof mixed) => {
        for (const one of all) await Promise.all([store.update(one), plain.update(one)]);
        const [found, expected] = [store, plain].map(({ committed }) =>
          listRecords(committed, kind).map(({ data, facts, id }) => ({ data, facts, id })),
        );
        expect(found).toEqual(expected);
      };
      await change(store, ADD_OLD_MANAGER);
      await applyToBoth(mixed);
      await change(store, UPGRADE_MANAGER);
      await applyToBoth(upgraded);
      await migrateRecords(store);
      await applyToBoth(migrated);
      expect(store.committed.secrets()).toEqual([]);
    }),
  );
});

test("the secrets of release 0.3.0 become records, which are written for it as it wrote them", async () => {
  const specs = readDescription(join(RELEASES_FOLDER, "35840bd", "site"))
    .state["secrets"]!.map(({ Spec }) => Spec!)
    .filter(({ Name }) => /^skep\.(router|webhook)\./.test(Name!));
  const [store, mixed] = [newStore(), newStore()];
  await change(store, ADD_OLD_MANAGER);
  await change(mixed, ADD_OLD_MANAGER);
  for (const [at, spec] of specs.entries())
    await change(store, { kind: "create-secret", secret: sampleSecret(`s${at}`, { spec }) });
  await migrateRecords(store);
  expect(store.committed.records()).toHaveLength(6);
  for (const record of store.committed.records())
    await mixed.update((tx) => createRecord(tx, record));
  expect(new Set(mixed.committed.secrets().map(({ spec }) => spec))).toEqual(new Set(specs));
});

test("the leader waits for the last manager, moves all records unchanged, and no other secret", async () => {
  const clock = new ManualClock();
  const store = newStore(clock);
  await change(store, ADD_OLD_MANAGER);
  for (let number = 0; number < 50; number++) await store.update(create(`k${number}`, "key"));
  const others = ["{", "null", '{"type":"irc"}'].map((label, at) => ({
    Name: `skep.webhook.${at}`,
    Labels: { "skep.webhook.facts": label },
  }));
  for (const [at, spec] of others.entries())
    await change(store, { kind: "create-secret", secret: sampleSecret(`s${at}`, { spec }) });
  const before = listRecords(store.committed, kind).map(lasting);

  const term = new AbortController();
  const context = { store, clock, logger: testLogger };
  const running = runLoops([recordMigrator(context)], context, term.signal);
  onTestFinished(() => {
    term.abort();
    return running;
  });
  await clock.advance(60_000);
  expect(store.committed.records()).toEqual([]);
  await change(store, UPGRADE_MANAGER);
  await waitFor(() => expect(store.committed.secrets().map(({ spec }) => spec)).toEqual(others));
  expect(store.committed.records().map(lasting)).toEqual(before);
});
