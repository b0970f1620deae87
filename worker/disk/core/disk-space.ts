/** How full a disk is, and what follows from it. */

/** Percentages; 100: never. */
export interface DiskLimits {
  /** From here on unused images are removed. */
  readonly cleanAbove: number;
  /** Above this usage, the node takes no new tasks. */
  readonly fullAbove: number;
}

export const DEFAULT_DISK_LIMITS: DiskLimits = { cleanAbove: 85, fullAbove: 95 };

/** Below the limits again by this much, or a node would change its state with every log line. */
const MARGIN = { clean: 5, full: 2 } as const;

/** The sizes in blocks, as the kernel reports them. */
export interface DiskBlocks {
  readonly blocks: number;
  readonly bfree: number;
  readonly bavail: number;
}

/** As for `df`, blocks that are reserved for root are neither used nor available. */
export function usedPercent({ blocks, bfree, bavail }: DiskBlocks): number {
  const used = blocks - bfree;
  return used + bavail === 0 ? 0 : (used / (used + bavail)) * 100;
}

export function needsCleaning(percent: number, { cleanAbove }: DiskLimits): boolean {
  return cleanAbove < 100 && percent >= cleanAbove;
}

export function isClean(percent: number, { cleanAbove }: DiskLimits): boolean {
  return percent < cleanAbove - MARGIN.clean;
}

export function isFull(
  percent: number,
  { fullAbove }: DiskLimits,
  before: "full" | "not full",
): boolean {
  return fullAbove < 100 && percent >= (before === "full" ? fullAbove - MARGIN.full : fullAbove);
}
