/**
 * One daemon per data folder: two that append to one log would corrupt it. The lock is flock(2),
 * which is atomic and which the kernel releases when the process ends. Node has no call for it, so
 * flock(1) locks an inherited descriptor; the lock lasts until this process closes its own copy.
 *
 * Without flock(1), the pid and start time in the file identify the owner. That does not exclude
 * two daemons that start within the same milliseconds.
 */
import { spawn } from "node:child_process";
import { closeSync, constants, ftruncateSync, openSync, readFileSync, writeSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";

import { syncCreatedFolders } from "../../shared/durable-file.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { isAlive, startTimeOf, UNKNOWN_START } from "../../worker/processes/process-identity.js";

const FILE = "skepd.pid";
const FILE_MODE = 0o600;
/** Exit code of `flock -n` when another process has the lock. */
const HELD_EXIT_CODE = 1;

export interface DataLock {
  /** Releases the lock. A second call does nothing. */
  release(): void;
}

/** @throws FailedPreconditionError another running daemon uses the folder. */
export async function lockDataDir(dataDir: string): Promise<DataLock> {
  await syncCreatedFolders(await mkdir(dataDir, { recursive: true }), dataDir);
  const path = join(dataDir, FILE);
  const file = openSync(path, constants.O_RDWR | constants.O_CREAT, FILE_MODE);
  try {
    const holder = readFileSync(path, "utf8").trim();
    const outcome = await tryLock(file);
    const held = outcome === "held" || (outcome === "unknown" && (await isHeldByOther(holder)));
    if (held) throw inUse(dataDir, readFileSync(path, "utf8").trim());
    const own = `${process.pid} ${(await startTimeOf(process.pid)) ?? UNKNOWN_START}\n`;
    // Written in place: a new file would not have the lock, and an emptied one needs free space.
    ftruncateSync(file, writeSync(file, own, 0));
    return heldUntilReleased(file);
  } catch (error) {
    closeSync(file);
    throw error;
  }
}

function heldUntilReleased(file: number): DataLock {
  let held = true;
  return {
    release: () => {
      if (held) closeSync(file);
      held = false; // the descriptor may have been reused
    },
  };
}

function tryLock(file: number): Promise<"locked" | "held" | "unknown"> {
  return new Promise((resolve) => {
    const flock = spawn("flock", ["-n", "3"], { stdio: ["ignore", "ignore", "ignore", file] });
    flock.on("error", () => resolve("unknown"));
    flock.on("exit", (code) => {
      if (code === 0) resolve("locked");
      else resolve(code === HELD_EXIT_CODE ? "held" : "unknown");
    });
  });
}

async function isHeldByOther(holder: string): Promise<boolean> {
  const [pid, started = UNKNOWN_START] = holder.split(" ");
  // After a restart in a container, this process may have the pid of the previous one.
  if (Number(pid) === process.pid && started === UNKNOWN_START) return false;
  return Number(pid) > 0 && (await isAlive({ pid: Number(pid), started }));
}

function inUse(dataDir: string, holder: string): FailedPreconditionError {
  const [pid = ""] = holder.split(" ");
  const who = pid === "" ? "another skepd" : `another skepd (process ${pid})`;
  return new FailedPreconditionError(
    `${who} uses ${dataDir}: stop it, or use another directory with --data-dir`,
  );
}
