/** What this host and its tasks use, for `skep status`, `skep top` and `skep service stats`. */
import { cpus, freemem, totalmem } from "node:os";

import type { HostUsage, NodeReport } from "../../shared/docker-api/cluster-usage.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { DiskMonitor } from "../disk/disk-monitor.js";
import type { UsageSource } from "../engine/engine.js";

/** @throws EngineUnavailableError */
export async function reportUsage(
  source: UsageSource,
  disks: Pick<DiskMonitor, "readUsage">,
  clock: Clock,
  signal: AbortSignal,
): Promise<NodeReport> {
  const usages = await source.readUsage(signal);
  const tasks = [...usages].map(
    ([taskId, { cpuMs, memoryBytes }]) =>
      [taskId, { CpuMs: cpuMs, MemoryBytes: memoryBytes }] as const,
  );
  const host = { ...hostUsage(clock), Disks: await disks.readUsage() };
  return { Host: host, Tasks: Object.fromEntries(tasks) };
}

function hostUsage(clock: Clock): HostUsage {
  const all = cpus();
  const busyMs = all.map(({ times }) => times.user + times.nice + times.sys + times.irq);
  return {
    AtMs: clock.nowMs(),
    CpuMs: busyMs.reduce((sum, ms) => sum + ms, 0),
    Cpus: all.length,
    MemoryBytes: totalmem() - freemem(),
    MemoryTotalBytes: totalmem(),
  };
}
