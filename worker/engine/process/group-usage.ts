/** Reads the CPU time and memory of process groups from /proc. */
import type { TaskUsage } from "../engine.js";
import { processesOf, readProcFile } from "./group-processes.js";

/** Clock ticks per second in /proc, on every platform that Node supports (`USER_HZ`). */
const TICKS_PER_SECOND = 100;
const MS_PER_TICK = 1_000 / TICKS_PER_SECOND;
const BYTES_PER_KIB = 1_024;
/**
 * The indexes of the CPU times of the process and of its ended children: fields 14 to 17 of
 * proc(5), in a list that begins with field 3.
 */
const CPU_TIMES = [14 - 3, 15 - 3, 16 - 3, 17 - 3];

/**
 * Empty on a host without /proc.
 * @param groups process group ids
 */
export async function readGroupUsage(
  groups: ReadonlySet<number>,
): Promise<ReadonlyMap<number, TaskUsage>> {
  const usages = new Map<number, TaskUsage>();
  for await (const { fields, group, pid } of processesOf(groups)) {
    const ticks = CPU_TIMES.reduce((sum, at) => sum + Number(fields[at] ?? 0), 0);
    const status = await readProcFile(`/proc/${pid}/status`);
    const residentKib = /^VmRSS:\s+(\d+)/m.exec(status)?.[1] ?? 0;
    const { cpuMs, memoryBytes } = usages.get(group) ?? { cpuMs: 0, memoryBytes: 0 };
    usages.set(group, {
      cpuMs: cpuMs + ticks * MS_PER_TICK,
      memoryBytes: memoryBytes + Number(residentKib) * BYTES_PER_KIB,
    });
  }
  return usages;
}
