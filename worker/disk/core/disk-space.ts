/** How full a disk is, and what follows from it. */
import type { DiskUsage } from "../../../shared/docker-api/cluster-usage.js";

/** The limits are percentages of a disk's usage. A limit of 100 never applies. */
export interface DiskLimits {
  /** From this usage on, the logs of ended tasks and unused images are removed. */
  readonly cleanAbove: number;
  /** Above this usage, the node takes no new tasks. */
  readonly fullAbove: number;
}

export const DEFAULT_DISK_LIMITS: DiskLimits = { cleanAbove: 85, fullAbove: 95 };

/**
 * A state ends only this many percentage points below its limit. Otherwise a node could change its
 * state with every log line.
 */
const MARGIN = { clean: 5, full: 2 } as const;

/** A disk is nearly full this many percentage points before it is full. */
const WARNING_DISTANCE = 5;

/** The result of statfs(2). */
type DiskCounts = Readonly<
  Record<"bsize" | "blocks" | "bfree" | "bavail" | "files" | "ffree", number>
>;

/** Blocks that are reserved for root count as neither used nor available, as in `df`. */
export function usageOf(path: string, counts: DiskCounts): DiskUsage {
  const usedBlocks = counts.blocks - counts.bfree;
  return {
    Path: path,
    UsedBytes: usedBlocks * counts.bsize,
    TotalBytes: (usedBlocks + counts.bavail) * counts.bsize,
    UsedInodes: Math.max(0, counts.files - counts.ffree),
    TotalInodes: counts.files,
  };
}

export function percentOf(used: number, total: number): number {
  return total === 0 ? 0 : (used / total) * 100;
}

/** The usage of the space or of the inodes, whichever is higher. */
export function usedPercent(usage: DiskUsage): number {
  return Math.max(
    percentOf(usage.UsedBytes, usage.TotalBytes),
    percentOf(usage.UsedInodes, usage.TotalInodes),
  );
}

export function needsCleaning(percent: number, { cleanAbove }: DiskLimits): boolean {
  return cleanAbove < 100 && percent >= cleanAbove;
}

export function isClean(percent: number, { cleanAbove }: DiskLimits): boolean {
  return percent < cleanAbove - MARGIN.clean;
}

/** A disk is never nearly full before its cleaning has begun. */
export function isNearlyFull(
  percent: number,
  { cleanAbove, fullAbove }: DiskLimits,
  before: "nearly full" | "not nearly full",
): boolean {
  const limit = Math.max(fullAbove - WARNING_DISTANCE, cleanAbove < 100 ? cleanAbove : 0);
  return percent >= (before === "nearly full" ? limit - MARGIN.full : limit);
}

export function isFull(
  percent: number,
  { fullAbove }: DiskLimits,
  before: "full" | "not full",
): boolean {
  return fullAbove < 100 && percent >= (before === "full" ? fullAbove - MARGIN.full : fullAbove);
}
