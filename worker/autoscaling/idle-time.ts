/** Reads how much CPU time this host has had to spare. */
import { readFile } from "node:fs/promises";
import { cpus } from "node:os";

/** The unit of `/proc/stat`, on every platform that Node supports (`USER_HZ`). */
const MS_PER_TICK = 10;
/** The first line has the times of all CPUs: user, nice, system, idle, iowait, and more (proc(5)). */
const IDLE_AND_IOWAIT = /^cpu +\d+ \d+ \d+ (\d+) (\d+)/;

/**
 * Prefers `/proc/stat`, because Node's `cpus()` omits the time for packets, the time that a
 * hypervisor has withheld, and the time spent waiting for a disk. The last of these is free for
 * another task, so it counts as idle.
 */
export async function readIdleTime(): Promise<{ readonly IdleMs: number; readonly Cpus: number }> {
  const all = cpus();
  // Only Linux has this file.
  const stat = await readFile("/proc/stat", "latin1").catch(() => "");
  const [, idle, iowait] = IDLE_AND_IOWAIT.exec(stat) ?? [];
  const idleMs =
    idle === undefined
      ? all.reduce((sum, { times }) => sum + times.idle, 0)
      : (Number(idle) + Number(iowait)) * MS_PER_TICK;
  return { IdleMs: idleMs, Cpus: all.length };
}
