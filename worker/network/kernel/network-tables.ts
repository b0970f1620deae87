/** The tables of a process's network namespace in `/proc`. */
import { readFileSync } from "node:fs";

/**
 * The read is synchronous, because no disk is involved, and passing five calls to other threads
 * costs more than they do.
 * @returns undefined if the process has ended, or the kernel has no such table
 */
export function readNetworkTable(pid: number, name: string): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/net/${name}`, "utf8");
  } catch {
    return undefined;
  }
}
