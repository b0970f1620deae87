import { beforeEach, expect, test } from "vitest";

import type { NodeId } from "../../../shared/model/ids.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { seededRandom } from "../../../shared/ports/random.js";
import { sampleNode } from "../../../test/samples/objects.js";
import { sampleCluster, sampleNetwork } from "../../../test/store/samples.js";
import { runLoops } from "../../leader/loops/control-loop.js";
import { createMemoryStore } from "../../store/memory-store.js";
import type { Store } from "../../store/store.js";
import { keyRotator, ROTATION_MS } from "./key-rotator.js";

const MINUTE_MS = 60_000;
const ENCRYPTED = sampleNetwork("vault", { spec: { Name: "vault", Options: { encrypted: "" } } });
const NODE = sampleNode({ id: "n1" });

let clock: ManualClock;
let store: Store;

beforeEach(async () => {
  clock = new ManualClock();
  ({ store } = createMemoryStore({ clock }));
  await store.update((tx) => {
    tx.apply({ kind: "create-cluster", cluster: sampleCluster() });
    tx.apply({ kind: "create-node", node: NODE });
  });
});

/** Runs until the end of the test's scope. */
async function startRotator(): Promise<Disposable> {
  const stop = new AbortController();
  const random = seededRandom("keys");
  const context = { store, clock, random, logger: silentLogger };
  void runLoops([keyRotator(context)], context, stop.signal);
  await clock.advance(1);
  return { [Symbol.dispose]: () => stop.abort() };
}

function keyNumbers(): readonly number[] | undefined {
  return store.committed.cluster()?.networkKeys?.map(({ number }) => number);
}

async function createEncryptedNetwork(): Promise<void> {
  await store.update((tx) => tx.apply({ kind: "create-network", network: ENCRYPTED }));
  await clock.advance(1);
}

test("there are keys as long as a network is encrypted, and a new one every twelve hours", async () => {
  using _ = await startRotator();
  await clock.advance(2 * ROTATION_MS);
  expect(keyNumbers()).toBeUndefined();
  await createEncryptedNetwork();
  expect(keyNumbers()).toEqual([1, 2]);
  await clock.advance(ROTATION_MS - MINUTE_MS);
  expect(keyNumbers()).toEqual([1, 2]);
  await clock.advance(2 * MINUTE_MS);
  expect(keyNumbers()).toEqual([1, 2, 3]);
  await clock.advance(ROTATION_MS);
  expect(keyNumbers()).toEqual([2, 3, 4]);
});

test("a new leader continues with the same period", async () => {
  {
    using _ = await startRotator();
    await createEncryptedNetwork();
    await clock.advance(ROTATION_MS / 2);
  }
  using _ = await startRotator();
  expect(keyNumbers()).toEqual([1, 2]);
  await clock.advance(ROTATION_MS / 2 + MINUTE_MS);
  expect(keyNumbers()).toEqual([1, 2, 3]);
});

test("a key whose packet numbers run out on a host is replaced early", async () => {
  using _ = await startRotator();
  await createEncryptedNetwork();
  await clock.advance(5 * MINUTE_MS);
  await store.update((tx) => {
    const description = { ...NODE.description, Network: { SpentKey: 1 } };
    tx.apply({ kind: "observe-node", nodeId: "n1" as NodeId, status: NODE.status, description });
  });
  await clock.advance(1);
  expect(keyNumbers()).toEqual([1, 2, 3]);
  await clock.advance(ROTATION_MS / 2);
  expect(keyNumbers()).toEqual([1, 2, 3]);
});
