import { expect, test } from "vitest";

import { findOperation } from "../../manager/leader/operations/core/read-operations.js";
import {
  beginOperation,
  endOperation,
  reportProgress,
} from "../../manager/leader/operations/operation-records.js";
import type { Transaction } from "../../manager/store/store-access.js";
import { SimulatedSwarm } from "../setup/simulated-swarm.js";

/** No keeper knows the kind `trial`, so the tests play its planner. */
function begin(tx: Transaction, id: string): void {
  const by = { User: "ada", Role: "admin", Address: "", Agent: "" } as const;
  beginOperation(tx, { id, kind: "trial", subject: "shop", by });
}

function later(swarm: SimulatedSwarm, delayMs: number, write: (tx: Transaction) => void): void {
  swarm.clock.after(delayMs, () => void swarm.api.store.update(write));
}

test("attach prints each line once, and returns as soon as the operation has ended", async () => {
  await using swarm = await SimulatedSwarm.start();
  await swarm.api.store.update((tx) => begin(tx, "one"));
  const rows = [
    { Name: "web", Text: "starting" },
    { Name: "db", Text: "ready", IsRoutine: true },
  ];
  later(swarm, 100, (tx) => reportProgress(tx, "one", { log: [{ Text: "first" }], rows }));
  later(swarm, 500, (tx) =>
    reportProgress(tx, "one", { log: [{ Text: "careful", IsWarning: true }] }),
  );
  later(swarm, 3_000, (tx) => endOperation(tx, "one", { state: "succeeded", message: "done" }));
  const beganMs = swarm.clock.nowMs();

  expect((await swarm.skep("operation ls")).stdout).toMatch(/one +trial +shop +running +ada/);
  expect(await swarm.skep("operation attach shop")).toMatchObject({
    status: 0,
    stdout: "first\nweb: starting\ndone\n",
    stderr: "careful\n",
  });
  expect(swarm.clock.nowMs() - beganMs).toBeLessThanOrEqual(3_100);
  expect((await swarm.skep("operation ls")).stdout).not.toContain("one");
  expect((await swarm.skep("operation ls -a")).stdout).toMatch(/one +trial +shop +succeeded/);
  expect((await swarm.skep("operation cancel on")).stderr).toContain("has already ended");
  expect((await swarm.skep("operation attach two")).stderr).toContain("operation two not found");
});

test("attach follows the undo of a failed operation, and still fails", async () => {
  await using swarm = await SimulatedSwarm.start();
  await swarm.api.store.update((tx) => {
    begin(tx, "one");
    begin(tx, "undo");
    endOperation(tx, "one", { state: "failed", message: "web crashed", nextId: "undo" });
  });
  later(swarm, 100, (tx) => endOperation(tx, "undo", { state: "succeeded", message: "undone" }));

  expect(await swarm.skep("operation attach one")).toMatchObject({
    status: 1,
    stdout: "undone\n",
    stderr: "web crashed\n",
  });
});

test("cancel asks the planner to stop, waits for it, and is audited", async () => {
  await using swarm = await SimulatedSwarm.start();
  await swarm.api.store.update((tx) => begin(tx, "one"));
  later(swarm, 100, (tx) => {
    const isCancelled = findOperation(tx.view, "one")?.operation.IsCancelled;
    endOperation(tx, "one", { state: isCancelled ? "cancelled" : "succeeded" });
  });

  expect(await swarm.skep("operation cancel one")).toMatchObject({
    status: 0,
    stdout: "The trial of shop was cancelled.\n",
  });
  expect((await swarm.skep("audit")).stdout).toMatch(/trial of shop.*cancel/);
});
