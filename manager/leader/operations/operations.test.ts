import { beforeEach, expect, onTestFinished, test } from "vitest";

import {
  PermissionDeniedError,
  ProposalDroppedError,
} from "../../../shared/errors/cluster-error.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { testLogger } from "../../../test/setup/bug-watch.js";
import { createMemoryStore } from "../../store/memory-store.js";
import type { StoreAccess, Transaction } from "../../store/store-access.js";
import { runLoops } from "../loops/control-loop.js";
import { findOperation } from "./core/read-operations.js";
import { planRunning, type RecordWrites } from "./core/record-step.js";
import { OperationKeeper } from "./operation-keeper.js";
import type { OperationKind } from "./operation-kind.js";
import {
  beginOperation,
  endOperation,
  finishStep,
  reportProgress,
  updateOperation,
} from "./operation-records.js";

let clock: ManualClock;
let store: StoreAccess;
beforeEach(async () => {
  clock = new ManualClock();
  store = createMemoryStore({ clock }).store;
  await store.update((tx) => begin(tx, "one"));
});

function begin(tx: Transaction, id: string): void {
  const by = { User: "ada", Role: "operator", Address: "", Agent: "" } as const;
  beginOperation(tx, { id, kind: "trial", subject: "shop", by });
}

const stored = (id = "one") => findOperation(store.committed, id)?.operation;

/** Runs an operation whose only step is this write. */
async function carryOut(write: (tx: Transaction) => void = () => undefined): Promise<void> {
  const step = { kind: "change", name: "work", ending: { state: "succeeded" } } as const;
  const kind: OperationKind<RecordWrites> = {
    name: "trials",
    allSubjects: () => ["one"],
    affectedSubjects: () => [],
    followsEveryCommit: () => false,
    plan: (input, id) => planRunning(input, id, () => step),
    write(tx, planned, id) {
      if (planned === step) write(tx);
      finishStep(tx, id, planned, () => undefined);
    },
  };
  const term = new AbortController();
  onTestFinished(() => term.abort());
  const context = { store, clock, logger: testLogger };
  void runLoops([new OperationKeeper(kind, context)], context, term.signal);
  await clock.advance(1_000);
}

test("a refused change writes nothing, and fails its operation with the reason", async () => {
  await carryOut((tx) => {
    reportProgress(tx, "one", { log: [{ Text: "half done" }] });
    throw new PermissionDeniedError("it needs the role admin");
  });
  expect(stored()).toMatchObject({ State: "failed", Message: "it needs the role admin", Log: [] });
});

test("a change that the log has dropped is tried again", async () => {
  const update = store.update.bind(store);
  store.update = (write) => {
    store.update = update;
    return update((tx) => {
      write(tx);
      throw new ProposalDroppedError("dropped");
    });
  };
  await carryOut();
  expect(stored()?.State).toBe("succeeded");
});

test("an operation of another epoch is not continued", async () => {
  await store.update((tx) => updateOperation(tx, "one", { epoch: 7 }));
  await carryOut();
  expect(stored()?.Message).toContain("the cluster was restored");
});

test("a full log keeps its lines, and says once that it is full", async () => {
  const log = Array.from({ length: 600 }, (_, index) => ({ Text: `line ${index}` }));
  for (let report = 0; report < 3; report++)
    await store.update((tx) => reportProgress(tx, "one", { log }));
  expect(stored()?.Log.slice(999)).toMatchObject([{ Text: "line 399" }, { IsWarning: true }]);
});

test("the operations that ended first are removed, and a running one never", async () => {
  for (let index = 0; index <= 50; index++) {
    await store.update((tx) => {
      begin(tx, `ended${index}`);
      endOperation(tx, `ended${index}`, { state: "succeeded" });
    });
  }
  expect(["one", "ended0", "ended1"].map((id) => stored(id)?.State)).toEqual([
    "running",
    undefined,
    "succeeded",
  ]);
});
