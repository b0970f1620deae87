/**
 * Reads cgroups of both versions, and processes. The reads are synchronous: these files are in memory,
 * and Node's threads may all be waiting for the disk when memory is short.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { KIB } from "../../shared/core/bytes.js";
import type { HostSize } from "./core/budget.js";
import { ancestorsOf, type Controller, CONTROLLERS } from "./core/group-location.js";

/** These codes mean that the process or cgroup has ended, or this user may not see it. */
const ABSENT_CODES = ["ENOENT", "ENOTDIR", "ENODEV", "ESRCH", "EACCES", "EPERM"];

export interface CgroupUsage {
  /** The memory in use, without the caches that the kernel can drop. */
  readonly residentBytes: number;
  readonly swapBytes: number;
  readonly majorFaults: number;
}

export class KernelFiles {
  readonly version: 1 | 2;
  readonly #cgroups: string;
  readonly #proc: string;

  /** @param root the directory that contains `proc` and `sys` */
  constructor(root = "/") {
    this.#cgroups = join(root, "sys/fs/cgroup");
    this.#proc = join(root, "proc");
    this.version = existsSync(join(this.#cgroups, "cgroup.controllers")) ? 2 : 1;
  }

  controllers(): Controller[] {
    if (this.version === 1) return CONTROLLERS.filter((name) => existsSync(this.folder(name, "/")));
    const offered = read(this.#cgroups, "cgroup.controllers").split(/\s/);
    return CONTROLLERS.filter((name) => offered.includes(name));
  }

  folder(controller: Controller, cgroup: string): string {
    return join(this.#cgroups, this.version === 1 ? controller : "", cgroup);
  }

  /** The limits above the cgroup count, because the host may itself be a container. */
  hostSize(cgroup: string): HostSize {
    const meminfo = read(this.#proc, "meminfo");
    const ancestors = ancestorsOf(cgroup);
    const memoryLimits = ancestors.map((path) => this.memoryLimit(path));
    const pidLimits = [
      read(this.#proc, "sys/kernel/pid_max"),
      read(this.#proc, "sys/kernel/threads-max"),
      ...ancestors.map((path) => read(this.folder("pids", path), "pids.max")),
    ];
    return {
      memoryBytes: Math.min(field(meminfo, "MemTotal:") * KIB, ...memoryLimits),
      swapBytes: field(meminfo, "SwapTotal:") * KIB,
      pids: Math.min(...pidLimits.map(parseLimit)),
    };
  }

  /** What is left of the host's memory and swap, within the limits above the cgroup. */
  availableBytes(cgroup: string): number {
    const meminfo = read(this.#proc, "meminfo");
    const withinLimits = ancestorsOf(cgroup).map(
      (path) => this.memoryLimit(path) - this.usage(path).residentBytes,
    );
    const memoryBytes = Math.min(field(meminfo, "MemAvailable:") * KIB, ...withinLimits);
    return memoryBytes + field(meminfo, "SwapFree:") * KIB;
  }

  memoryLimit(cgroup: string): number {
    const file = this.version === 1 ? "memory.limit_in_bytes" : "memory.max";
    return parseLimit(read(this.folder("memory", cgroup), file));
  }

  /** Reads the usage of a cgroup and those below it. All figures are 0 if the cgroup is gone. */
  usage(cgroup: string): CgroupUsage {
    const folder = this.folder("memory", cgroup);
    const isV1 = this.version === 1;
    const totalBytes = Number(read(folder, isV1 ? "memory.usage_in_bytes" : "memory.current"));
    const text = read(folder, "memory.stat");
    const stat = (name: string): number => field(text, isV1 ? `total_${name}` : name);
    const cacheBytes = stat("active_file") + stat("inactive_file") + stat("slab_reclaimable");
    return {
      residentBytes: Math.max(0, totalBytes - cacheBytes),
      swapBytes: isV1 ? stat("swap") : Number(read(folder, "memory.swap.current")),
      majorFaults: stat("pgmajfault"),
    };
  }

  /** How many of the cgroup's processes the kernel has killed for lack of memory. */
  killsIn(cgroup: string): number {
    const file = this.version === 1 ? "memory.oom_control" : "memory.events";
    return field(read(this.folder("memory", cgroup), file), "oom_kill");
  }

  /** How many processes the kernel has killed for lack of memory on the whole machine. */
  allKills(): number {
    return field(read(this.#proc, "vmstat"), "oom_kill");
  }

  children(cgroup: string): string[] {
    const folder = this.folder("memory", cgroup);
    const entries = unlessAbsent(() => readdirSync(folder, { withFileTypes: true })) ?? [];
    return entries.filter((entry) => entry.isDirectory()).map(({ name }) => join(cgroup, name));
  }

  /** Lists the processes of a cgroup and of those below it. */
  pids(cgroup: string): number[] {
    const lines = read(this.folder("memory", cgroup), "cgroup.procs").split("\n");
    // A process of another pid namespace is listed as 0.
    const own = lines.map(Number).filter((pid) => pid > 0);
    return [...own, ...this.children(cgroup).flatMap((child) => this.pids(child))];
  }

  /** The cgroups of a process, one for each hierarchy. */
  cgroupsOf(pid: number | "self"): string[] {
    return read(this.#proc, `${pid}/cgroup`).match(/\/.*/g) ?? [];
  }

  residentBytesOf(pid: number): number {
    return field(read(this.#proc, `${pid}/status`), "VmRSS:") * KIB;
  }

  oomScoreOf(pid: number | "self"): number {
    return Number(read(this.#proc, `${pid}/oom_score_adj`));
  }

  setOomScore(pid: number, score: number): void {
    unlessAbsent(() => writeFileSync(join(this.#proc, `${pid}/oom_score_adj`), String(score)));
  }

  kill(pid: number): void {
    unlessAbsent(() => process.kill(pid, "SIGKILL"));
  }
}

function read(folder: string, file: string): string {
  return unlessAbsent(() => readFileSync(join(folder, file), "utf8")) ?? "";
}

function unlessAbsent<T>(access: () => T): T | undefined {
  try {
    return access();
  } catch (error) {
    if (ABSENT_CODES.includes((error as NodeJS.ErrnoException).code ?? "")) return undefined;
    throw error;
  }
}

function field(text: string, name: string): number {
  return Number(new RegExp(`^${name}\\s+(\\d+)`, "m").exec(text)?.[1] ?? 0);
}

function parseLimit(text: string): number {
  return /^\d/.test(text) ? Number(text) : Infinity;
}
