/** What this host and its tasks use, for `skep status`, `skep top` and `skep service stats`. */
import { freemem, totalmem } from "node:os";

import type { HostUsage, NodeReport } from "../../shared/docker-api/cluster-usage.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { DiskMonitor } from "../disk/disk-monitor.js";
import type { UsageSource } from "../engine/engine.js";
import { readHostCpu } from "../metrics/host-cpu.js";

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
  return {
    ...readHostCpu(clock),
    MemoryBytes: totalmem() - freemem(),
    MemoryTotalBytes: totalmem(),
  };
}
