/**
 * Directs the kernel's OOM killer to the service that took the memory, by raising the score of its
 * processes while memory is scarce. It kills them itself only where the kernel would come too late.
 */
import { reservationOf } from "../../shared/model/resources.js";
import type { Logger } from "../../shared/ports/logger.js";
import { isEssential } from "./core/assigned-tasks.js";
import type { HostSize } from "./core/budget.js";
import { findCulprit, hasSettled, type MemoryUser } from "./core/culprit.js";
import { isWithin } from "./core/group-location.js";
import {
  isExhausted,
  isLeakingFast,
  isScarce,
  marginBytes,
  type MemoryReading,
  nextReadingMs,
  SAMPLE_PERIOD_MS,
  ThrashingDetector,
} from "./core/shortage.js";
import type { KernelFiles } from "./kernel-files.js";
import {
  KILL_FIRST_SCORE,
  type WatchedContainer,
  type WatchedContainers,
} from "./watched-containers.js";

const NEVER_KILL_SCORE = -1_000;
/** Between two samples, all containers are read only after a change by this share of the limit. */
const RANKING_STEP = 0.01;
/** A killed process needs a moment to release its memory. */
const KILL_PAUSE_MS = 1_000;
/** A service that needs another kill within this time replaces the processes that it loses. */
const RELAPSE_MS = 30_000;

export class MemoryWatch {
  readonly #kernel: KernelFiles;
  readonly #containers: WatchedContainers;
  readonly #logger: Logger;
  readonly #thrashing = new ThrashingDetector();
  #rankedAtBytes = 0;
  #nextSampleMs = 0;
  /** The last reading at which memory was not exhausted. */
  #hadRoomMs = -Infinity;
  #lastKill: { readonly owner: string | undefined; readonly atMs: number } | undefined;

  constructor(kernel: KernelFiles, containers: WatchedContainers, logger: Logger) {
    this.#kernel = kernel;
    this.#containers = containers;
    this.#logger = logger;
  }

  /** @returns the time until the next check */
  check(group: string, limits: HostSize, nowMs: number): number {
    const reading = this.#read(group, limits);
    if (isExhausted(reading)) this.#containers.noteExhaustion();
    else this.#hadRoomMs = nowMs;
    const isSampleDue = nowMs >= this.#nextSampleMs;
    if (isSampleDue) this.#nextSampleMs = nowMs + SAMPLE_PERIOD_MS;
    // A task that cannot grow any further has not settled.
    if (isSampleDue && !isExhausted(reading)) this.#sampleStartUps();
    const changeBytes = Math.abs(reading.usedBytes - this.#rankedAtBytes);
    if (isSampleDue || changeBytes > reading.limitBytes * RANKING_STEP) {
      this.#rankedAtBytes = reading.usedBytes;
      this.#mark(this.#toMark(group, reading));
    }
    const isThrashing = this.#thrashing.observe(reading, nowMs);
    const mayKill = nowMs >= (this.#lastKill?.atMs ?? -Infinity) + KILL_PAUSE_MS;
    const isUrgent = (): boolean =>
      this.#endangersHost(group, reading) || this.#endangersEssentials(group, reading, nowMs);
    if (mayKill && (isThrashing || isUrgent())) this.#freeMemory(group, reading, nowMs);
    return nextReadingMs(reading);
  }

  /** A leak of many small processes refills the margin at once, and only the end of its tasks stops it. */
  #freeMemory(group: string, reading: MemoryReading, nowMs: number): void {
    const culprits = this.#culprits(group);
    const owner = culprits[0] && ownerOf(culprits[0]);
    const last = this.#lastKill;
    const isRelapse = last !== undefined && last.owner === owner && nowMs - last.atMs < RELAPSE_MS;
    this.#lastKill = { owner, atMs: nowMs };
    const endsTasks = isRelapse && culprits.every(isDispensable);
    this.#kill(culprits, endsTasks ? Infinity : marginBytes(reading));
  }

  /** Containers from before an upgrade are outside the group, but count against its limit here. */
  #read(group: string, limits: HostSize): MemoryReading {
    const cgroups = this.#containers.all.map(({ cgroup }) => cgroup);
    const outside = cgroups.filter((cgroup) => !isWithin(cgroup, group));
    const usages = [group, ...outside].map((cgroup) => this.#kernel.usage(cgroup));
    return {
      usedBytes: usages.reduce((sum, usage) => sum + usage.residentBytes, 0),
      limitBytes: limits.memoryBytes,
      freeSwapBytes: usages.reduce((free, usage) => free - usage.swapBytes, limits.swapBytes),
      majorFaults: usages.reduce((sum, usage) => sum + usage.majorFaults, 0),
    };
  }

  /** Containers outside the group may exceed the limit, as long as the host has memory left. */
  #endangersHost(group: string, reading: MemoryReading): boolean {
    if (reading.usedBytes <= reading.limitBytes) return false;
    return this.#kernel.availableBytes(group) < marginBytes(reading);
  }

  /** A database gives up its primary after a few seconds of thrashing, and the router answers nobody. */
  #endangersEssentials(group: string, reading: MemoryReading, nowMs: number): boolean {
    if (!isLeakingFast(reading, nowMs - this.#hadRoomMs)) return false;
    return this.#culprits(group).every(isDispensable) && !this.#containers.all.every(isDispensable);
  }

  #sampleStartUps(): void {
    for (const container of this.#containers.all) {
      if (container.settledBytes !== undefined || container.template === undefined) continue;
      const usedBytes = this.#usedBytes(container);
      if (hasSettled(container.sampledBytes ?? 0, usedBytes)) container.settledBytes = usedBytes;
      container.sampledBytes = usedBytes;
    }
  }

  /**
   * Chooses the containers that the kernel should kill first. A database that is merely large keeps
   * its score, in case a neighbour leaks between two readings.
   */
  #toMark(group: string, reading: MemoryReading): WatchedContainer[] {
    if (!isScarce(reading)) return [];
    const culprits = this.#culprits(group);
    if (isExhausted(reading)) return culprits;
    return culprits.filter(isDispensable);
  }

  #culprits(group: string): WatchedContainer[] {
    this.#containers.refresh(group);
    const killable = this.#containers.all.filter(({ usualScore }) => usualScore > NEVER_KILL_SCORE);
    const owner = findCulprit(killable.map((container) => this.#asUser(container)));
    return killable.filter((container) => ownerOf(container) === owner);
  }

  #asUser(container: WatchedContainer): MemoryUser {
    const { settledBytes = 0, template } = container;
    return {
      owner: ownerOf(container),
      usedBytes: this.#usedBytes(container),
      settledBytes,
      reservedBytes: reservationOf(template?.template ?? {}).memoryBytes,
      isEssential: template !== undefined && isEssential(template),
    };
  }

  #usedBytes({ cgroup }: WatchedContainer): number {
    const { residentBytes, swapBytes } = this.#kernel.usage(cgroup);
    return residentBytes + swapBytes;
  }

  /** A mark is repeated, because a process of `exec` does not inherit it. */
  #mark(culprits: readonly WatchedContainer[]): void {
    for (const container of this.#containers.all) {
      const isCulprit = culprits.includes(container);
      if (!isCulprit && !container.isMarked) continue;
      container.isMarked = isCulprit;
      const score = isCulprit ? KILL_FIRST_SCORE : container.usualScore;
      for (const pid of this.#kernel.pids(container.cgroup)) this.#kernel.setOomScore(pid, score);
    }
  }

  /** Kills the largest processes first, as the kernel does. */
  #kill(culprits: readonly WatchedContainer[], wantedBytes: number): void {
    const kernel = this.#kernel;
    const processes = culprits.flatMap(({ cgroup, template }) =>
      kernel.pids(cgroup).map((pid) => ({ pid, template, bytes: kernel.residentBytesOf(pid) })),
    );
    let freedBytes = 0;
    for (const { bytes, pid, template } of processes.sort((a, b) => b.bytes - a.bytes)) {
      if (freedBytes >= wantedBytes) break;
      kernel.kill(pid);
      freedBytes += bytes;
      this.#containers.recordKill(template);
    }
    if (processes.length === 0) return;
    const service = culprits[0]?.template?.serviceName;
    this.#logger.warn({ service, freedBytes }, "killed processes, because memory is exhausted");
  }
}

function isDispensable({ template }: WatchedContainer): boolean {
  return template === undefined || !isEssential(template);
}

function ownerOf({ cgroup, template }: WatchedContainer): string {
  return template?.serviceId ?? cgroup;
}
