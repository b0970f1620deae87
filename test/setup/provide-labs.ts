/**
 * Global setup of tests that share laboratories: provides their folder, and removes them at the end.
 * The first file that needs a laboratory creates it (`test/e2e/cluster/labs.ts`).
 *
 * With `SKEP_TEST_LAB=FOLDER` they are in that folder, and stay for the next run.
 */
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";

import type { TestProject } from "vitest/node";

import { LAB } from "../../deploy/lab/built-programs.js";
import { hasInitProcesses } from "../../deploy/lab/init-processes.js";
import { Laboratory } from "../../deploy/lab/laboratory.js";
import { runAfterExit } from "../../deploy/provision/after-exit.mjs";

const SHARED_LABS = ["calm", "faults"] as const;
export type SharedLab = (typeof SHARED_LABS)[number];

declare module "vitest" {
  export interface ProvidedContext {
    /** Has a folder for each shared laboratory. */
    labs: string;
  }
}

export async function setup(project: TestProject): Promise<() => Promise<void>> {
  const kept = process.env["SKEP_TEST_LAB"];
  const folder = kept === undefined ? mkdtempSync(join(tmpdir(), "skep-labs-")) : resolve(kept);
  const dirs = SHARED_LABS.map((kind) => join(folder, kind));
  project.provide("labs", folder);
  if (kept !== undefined) {
    await Promise.all(dirs.filter((dir) => existsSync(dir) && hasInitProcesses(dir)).map(restart));
    return () => Promise.resolve();
  }
  const watchers = dirs.map((dir) => runAfterExit([process.execPath, LAB, "down", "--dir", dir]));
  return async () => {
    for (const dir of dirs) if (existsSync(dir)) await Laboratory.clear(dir);
    for (const watcher of watchers) await watcher.dismiss();
    rmSync(folder, { recursive: true, force: true });
  };
}

/** The daemons of a kept laboratory may be older than the last build. */
async function restart(dir: string): Promise<void> {
  const lab = Laboratory.open(dir);
  for (const { name } of lab.hosts) {
    if (!lab.isOn(name) || lab.isPaused(name)) continue;
    if (lab.daemonsOf(name).pidOf("skepd") !== undefined) await lab.stop(name, "skepd");
    await lab.start(name, "skepd");
  }
}
