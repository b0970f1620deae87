/** Judges how short of memory the tasks of a host are. */
import { GIB, MIB } from "../../../shared/core/bytes.js";
import { SECOND_MS } from "../../../shared/core/time.js";

export const SAMPLE_PERIOD_MS = 5_000;
const SHORTEST_PERIOD_MS = 100;
/** The next reading comes before a leak of this speed has taken the remaining memory. */
const FAST_LEAK_BYTES_PER_MS = GIB / SECOND_MS;
const SCARCE_SHARE = 0.7;
/**
 * Memory is exhausted when less than a margin is left for the page cache, because programs then no
 * longer fit into it.
 */
const MAX_MARGIN_BYTES = 128 * MIB;
const MARGIN_SHARE = 0.1;
/** A spinning disk delivers about this many pages a second. */
const THRASHING_FAULTS_PER_S = 100;
/**
 * Thrashing must last this long, because a program that starts also reads many pages for a moment.
 */
const THRASHING_MS = 3_000;
/** A leak that takes half of the margin within this time leaves no time to wait for thrashing. */
const FAST_LEAK_MS = SAMPLE_PERIOD_MS;

export interface MemoryReading {
  /** The memory of all tasks, without the page cache that the kernel can drop. */
  readonly usedBytes: number;
  readonly limitBytes: number;
  /** How much more swap the tasks may use. */
  readonly freeSwapBytes: number;
  /** A counter of the pages for which tasks had to wait. */
  readonly majorFaults: number;
}

/** Whether so much memory is used that the OOM killer's victim must be marked. */
export function isScarce({ limitBytes, usedBytes }: MemoryReading): boolean {
  return usedBytes >= limitBytes * SCARCE_SHARE;
}

export function isExhausted(reading: MemoryReading): boolean {
  return reading.limitBytes - reading.usedBytes < marginBytes(reading);
}

/** @param exhaustedForMs the time since the last reading at which memory was not exhausted */
export function isLeakingFast(reading: MemoryReading, exhaustedForMs: number): boolean {
  const freeBytes = reading.limitBytes - reading.usedBytes;
  return isFull(reading) && freeBytes < marginBytes(reading) / 2 && exhaustedForMs <= FAST_LEAK_MS;
}

function isFull(reading: MemoryReading): boolean {
  return isExhausted(reading) && reading.freeSwapBytes < marginBytes(reading);
}

export function marginBytes({ limitBytes }: MemoryReading): number {
  return Math.min(limitBytes * MARGIN_SHARE, MAX_MARGIN_BYTES);
}

export function nextReadingMs({ limitBytes, usedBytes }: MemoryReading): number {
  const untilFullMs = (limitBytes - usedBytes) / FAST_LEAK_BYTES_PER_MS;
  return Math.min(Math.max(untilFullMs, SHORTEST_PERIOD_MS), SAMPLE_PERIOD_MS);
}

/**
 * Detects tasks that thrash. The kernel kills nothing while it can drop a page, even if all tasks
 * only wait for the disk.
 */
export class ThrashingDetector {
  #last: { readonly atMs: number; readonly majorFaults: number } | undefined;
  #thrashedMs = 0;

  /** @returns whether the tasks have thrashed for too long. The time then starts again. */
  observe(reading: MemoryReading, nowMs: number): boolean {
    const last = this.#last;
    if (last !== undefined && nowMs - last.atMs < SECOND_MS) return false;
    this.#last = { atMs: nowMs, majorFaults: reading.majorFaults };
    if (last === undefined) return false;
    const faultsPerS = ((reading.majorFaults - last.majorFaults) * SECOND_MS) / (nowMs - last.atMs);
    const isThrashing = isFull(reading) && faultsPerS >= THRASHING_FAULTS_PER_S;
    this.#thrashedMs = isThrashing ? this.#thrashedMs + SECOND_MS : 0;
    if (this.#thrashedMs < THRASHING_MS) return false;
    this.#thrashedMs = 0;
    return true;
  }
}
