/**
 * Identifies a process across pid reuse: by its pid, its start time, and the boot id of the host.
 */
import { readFile } from "node:fs/promises";

export interface ProcessIdentity {
  readonly pid: number;
  /** Boot id and start time in clock ticks since boot; `unknown` on a host without /proc. */
  readonly started: string;
}

export const UNKNOWN_START = "unknown";

/** The numbers of two fields of `/proc/PID/stat` (proc(5)). The state is the first after the name. */
const STATE_FIELD = 3;
const START_TIME_FIELD = 22;

/**
 * Whether this process still runs. If the host has no /proc, any process with the pid counts as the
 * same one: starting a task twice would do more harm.
 */
export async function isAlive(identity: ProcessIdentity): Promise<boolean> {
  if (!pidExists(identity.pid)) return false;
  if (identity.started === UNKNOWN_START) return true;
  return (await startTimeOf(identity.pid)) === identity.started;
}

/** @returns undefined if no such process runs (zombies do not count) or the host has no /proc. */
export async function startTimeOf(pid: number): Promise<string | undefined> {
  try {
    const [stat, boot] = await Promise.all([
      readFile(`/proc/${pid}/stat`, "utf8"),
      readFile("/proc/sys/kernel/random/boot_id", "utf8"),
    ]);
    // proc(5): the second field, the name in parentheses, may itself contain spaces and
    // parentheses.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    const [state] = fields;
    const start = fields[START_TIME_FIELD - STATE_FIELD];
    if (state === "Z" || start === undefined) return undefined;
    return `${boot.trim()}:${start}`;
  } catch {
    return undefined;
  }
}

function pidExists(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (cause) {
    // EPERM: the process exists, but belongs to another user.
    return (cause as NodeJS.ErrnoException).code === "EPERM";
  }
}

/** Signals the process group of `identity`, unless that process has ended. */
export async function signalGroup(
  identity: ProcessIdentity,
  signal: NodeJS.Signals,
): Promise<void> {
  if (!(await isAlive(identity))) return;
  try {
    process.kill(-identity.pid, signal);
  } catch (cause) {
    // ESRCH: it ended after the check.
    if ((cause as NodeJS.ErrnoException).code !== "ESRCH") throw cause;
  }
}
