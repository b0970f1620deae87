/**
 * A file in the demo's folder with all that cleaning up requires. The demo uses it at its end,
 * `--stop` for demos that were left running or were killed.
 */
import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { endProcesses, isAlive, sendSignal } from "../provision/processes.mjs";
import { ContainerView } from "./container-view.js";
import { dockerAt } from "./docker-at.js";
import { type DemoImage, removeImage } from "./find-image.js";
import { ProcessView } from "./process-view.js";
import type { TaskView } from "./task-view.js";

export const FOLDER_PREFIX = "skep-demo-";
const FILE = "demo.json";

export interface DemoRecord {
  readonly folder: string;
  /**
   * Pid of the demo process. While it is alive, `--stop` skips this demo. Absent after `--keep`.
   */
  readonly ownerPid?: number;
  readonly daemonPids: readonly number[];
  /** This is absent until the cluster has been created. */
  readonly clusterId?: string;
  /** This is absent if the tasks are plain processes. */
  readonly docker?: { readonly socket: string; readonly image: DemoImage };
}

export function writeRecord(record: DemoRecord): void {
  const path = join(record.folder, FILE);
  writeFileSync(`${path}.new`, JSON.stringify(record));
  renameSync(`${path}.new`, path);
}

/** Demos whose own process has exited. */
export function abandonedDemos(): DemoRecord[] {
  return readdirSync(tmpdir())
    .filter((name) => name.startsWith(FOLDER_PREFIX))
    .flatMap((name) => {
      try {
        const text = readFileSync(join(tmpdir(), name, FILE), "utf8");
        return [JSON.parse(text) as DemoRecord];
      } catch {
        return []; // not a demo, or owned by another user
      }
    })
    .filter(({ ownerPid }) => ownerPid === undefined || !isAlive(ownerPid));
}

export function taskViewOf({ folder, docker, clusterId }: DemoRecord): TaskView {
  return docker === undefined || clusterId === undefined
    ? new ProcessView(folder)
    : new ContainerView(docker.socket, clusterId);
}

/**
 * Removes daemons, tasks, image and files. Daemons stop first, or they would replace the removed
 * tasks.
 */
export async function cleanUp(record: DemoRecord): Promise<void> {
  const pids = record.daemonPids.filter((pid) => isDaemonOf(record.folder, pid));
  await stopDaemons(pids);
  await taskViewOf(record).removeAll();
  if (record.docker !== undefined) {
    await removeImage(dockerAt(record.docker.socket), record.docker.image);
  }
  rmSync(record.folder, { recursive: true, force: true });
}

/** The pid may have been reused: a daemon of the demo has the folder on its command line. */
function isDaemonOf(folder: string, pid: number): boolean {
  if (process.platform !== "linux") return isAlive(pid);
  try {
    return readFileSync(`/proc/${pid}/cmdline`, "utf8").includes(folder);
  } catch {
    return false;
  }
}

/** A daemon stops within a second; after this it is killed. */
const STOP_TIMEOUT_MS = 5_000;

/**
 * Stops daemons by pid, including suspended ones and those of an earlier run.
 * Resolves once all have exited.
 */
async function stopDaemons(pids: readonly number[]): Promise<void> {
  for (const pid of pids) sendSignal(pid, "SIGCONT");
  await endProcesses(pids, "SIGTERM", STOP_TIMEOUT_MS);
}
