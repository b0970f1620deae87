/** Reads how much CPU time this host has used. */
import { cpus } from "node:os";

import type { HostUsage } from "../../shared/docker-api/cluster-usage.js";
import type { Clock } from "../../shared/ports/clock.js";

export function readHostCpu(clock: Clock): Pick<HostUsage, "AtMs" | "CpuMs" | "Cpus"> {
  const all = cpus();
  const busyMs = all.map(({ times }) => times.user + times.nice + times.sys + times.irq);
  return { AtMs: clock.nowMs(), CpuMs: busyMs.reduce((sum, ms) => sum + ms, 0), Cpus: all.length };
}
