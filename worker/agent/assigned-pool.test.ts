/** What the worker's parts learn of the pool, and when. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import type { AssignmentSet } from "../../shared/model/assignment.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { testLogger as logger } from "../../test/setup/bug-watch.js";
import { AssignedPool } from "../volumes/assigned-pool.js";
import { AssignmentHandler } from "./assignment-handler.js";
import type { RunnerSet } from "./runner-set.js";
import { StatusReporter } from "./status-reporter.js";
import { TaskDb } from "./task-db.js";

const POOL = { replications: [], currentCopies: ["copy"] };
const EMPTY = { replications: [], currentCopies: [] };

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "skep-pool-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

async function startAgent(folder: string) {
  const storage = new TaskDb({ folder, clock: new ManualClock(), logger });
  const pool = new AssignedPool();
  const seen: unknown[] = [];
  pool.onChange(() => seen.push(pool.current));
  const handler = new AssignmentHandler({
    storage,
    pool,
    logger,
    onNetworksApplied: () => undefined,
  });
  const reporter = new StatusReporter(() => undefined);
  const runners = { allowLaunches: () => undefined } as unknown as RunnerSet;
  await handler.restore(reporter);
  const assign = (sequence: number, more: Pick<AssignmentSet, "pool"> = {}) => {
    const kind = sequence === 1 ? "complete" : "incremental";
    const fence = { epoch: 0, term: 1, sequence };
    const set = { fence, kind, sequence, tasks: [], removed: [], templates: [], ...more } as const;
    return handler.handleAssignments(set, { runners, reporter });
  };
  return { assign, seen, storage };
}

test("an increment that changes only the pool outlasts a restart", async () => {
  const folder = newFolder();
  const { assign, seen } = await startAgent(folder);
  expect(seen).toEqual([]);
  await assign(1);
  expect((await startAgent(folder)).seen).toEqual([EMPTY]);
  await assign(2, { pool: POOL });
  await assign(3, { pool: { ...POOL } });
  expect((await startAgent(folder)).seen).toEqual([POOL]);
  await assign(4);
  expect((await startAgent(folder)).seen).toEqual([EMPTY]);
  expect(seen).toEqual([EMPTY, POOL, EMPTY]);
});

test("no part learns of what could not be stored", async () => {
  const { assign, seen, storage } = await startAgent(newFolder());
  await assign(1);
  storage.saveAssignments = () => Promise.reject(new Error("the disk is full"));
  await expect(assign(2, { pool: POOL })).rejects.toThrow("the disk is full");
  expect(seen).toEqual([EMPTY]);
});
