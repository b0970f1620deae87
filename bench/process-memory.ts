/** Measures how much memory a process takes for some work. */
import { readFileSync, writeFileSync } from "node:fs";

/** @returns by how much the peak during the work exceeds the size before it (MB) */
export async function memoryGrowthMb(pid: number, work: () => Promise<unknown>): Promise<number> {
  const beforeMb = memoryMb(pid, "VmRSS");
  // From here on `VmHWM` is the highest value since now (proc(5)).
  writeFileSync(`/proc/${pid}/clear_refs`, "5");
  await work();
  return memoryMb(pid, "VmHWM") - beforeMb;
}

export function memoryMb(pid: number, field: "RssAnon" | "VmRSS" | "VmHWM"): number {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  return Number(new RegExp(`${field}:\\s+(\\d+) kB`).exec(status)?.[1]) / 1024;
}
