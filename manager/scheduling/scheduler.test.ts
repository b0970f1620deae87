import { expect, test } from "vitest";

import { TryAgainError } from "../../shared/errors/cluster-error.js";
import type { NodeId, TaskId } from "../../shared/model/ids.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { sampleNode, sampleService, sampleTask } from "../../test/samples/objects.js";
import { runLoops } from "../leader/loops/control-loop.js";
import { updateInBatches } from "../store/batches.js";
import { createMemoryStore } from "../store/memory-store.js";
import type { StoreAccess, Transaction } from "../store/store-access.js";
import { Scheduler } from "./scheduler.js";

const TASK = "task1" as TaskId;
const NODE = "node1" as NodeId;

/** A scheduler whose next writes fail as often as the test requests. */
async function start() {
  const clock = new ManualClock();
  const { store } = createMemoryStore({ clock });
  const { service, revision } = sampleService();
  await store.update((tx) => {
    tx.apply({ kind: "create-service", service, revision });
    tx.apply({ kind: "create-task", task: sampleTask({ id: TASK, state: "pending" }) });
  });
  const refusals = { left: 0 };
  const busy: StoreAccess = {
    get committed() {
      return store.committed;
    },
    fork: () => store.fork(),
    stateHash: () => store.stateHash(),
    requestOutcome: (id) => store.requestOutcome(id),
    watch: (listener, options) => store.watch(listener, options),
    update: <T>(write: (tx: Transaction) => T): Promise<T> => {
      if (refusals.left === 0) return store.update(write);
      refusals.left--;
      return Promise.reject(new TryAgainError("too much waits for the disk"));
    },
  };
  const stop = new AbortController();
  const context = { store: busy, clock, logger: silentLogger };
  const scheduler = new Scheduler(context);
  const run = (): Promise<void> => runLoops([scheduler], context, stop.signal);
  const task = () => store.committed.task(TASK);
  const waiting = () => Object.fromEntries([...scheduler.waiting].filter(([, count]) => count > 0));
  return { clock, store, refusals, run, stop, task, waiting };
}

test("a task without a suitable node gets the reason, even if the first write fails", async () => {
  const { clock, refusals, run, stop, task } = await start();
  refusals.left = 3;
  const ended = run();
  await clock.advance(10);
  expect(task()?.status.error).toBeUndefined();
  await clock.advance(10_000);
  expect(task()?.status.error).toBe("no suitable node (the cluster has no nodes)");
  stop.abort();
  await ended;
});

test("a placement that could not be written is retried", async () => {
  const { clock, store, refusals, run, stop, task } = await start();
  await store.update((tx) => tx.apply({ kind: "create-node", node: sampleNode({ id: NODE }) }));
  await store.update((tx) =>
    tx.apply({ kind: "observe-node", nodeId: NODE, status: sampleNode().status }),
  );
  refusals.left = 3;
  const ended = run();
  await clock.advance(10_000);
  expect(task()).toMatchObject({ nodeId: NODE, status: { state: "assigned" } });
  stop.abort();
  await ended;
});

test("waiting tasks are counted by the reason that holds on most nodes", async () => {
  const { clock, store, run, stop, waiting } = await start();
  const ended = run();
  await clock.advance(10);
  expect(waiting()).toEqual({ "no nodes": 1 });
  const node = sampleNode({ id: NODE, state: "down" });
  await store.update((tx) => tx.apply({ kind: "create-node", node }));
  await clock.advance(10);
  expect(waiting()).toEqual({ ready: 1 });
  await store.update((tx) =>
    tx.apply({ kind: "observe-node", nodeId: NODE, status: sampleNode().status }),
  );
  await clock.advance(10);
  expect(waiting()).toEqual({});
  stop.abort();
  await ended;
});

test("a large store is read in steps, and what is committed meanwhile is not missed", async () => {
  const { clock, store, run, stop, task } = await start();
  const others = Array.from({ length: 20_000 }, (_, n) => ({
    ...sampleTask({ id: `old${n}` as TaskId, state: "new" }),
    slot: n + 2,
  }));
  const { signal } = stop;
  await updateInBatches(store, others, (tx, task) => tx.apply({ kind: "create-task", task }), {
    signal,
  });
  const running = run();
  await store.update((tx) => tx.apply({ kind: "create-node", node: sampleNode({ id: NODE }) }));
  await store.update((tx) =>
    tx.apply({ kind: "observe-node", nodeId: NODE, status: sampleNode().status }),
  );
  expect(task()?.status).toEqual(sampleTask({ state: "pending" }).status);
  await clock.advance(10);
  expect(task()).toMatchObject({ nodeId: NODE, status: { state: "assigned" } });
  stop.abort();
  await running;
});
