/** How much room a pool has, when its file grows or shrinks, and when Skep's own writes to it stop. */
import { GIB, MIB } from "../../../../shared/core/bytes.js";
import { SECOND_MS } from "../../../../shared/core/time.js";
import type { PoolDescription } from "../../../../shared/docker-api/pool.js";
import { type DiskRoom, spareBytes } from "../../../../shared/model/disk-room.js";

/** The kernel resizes no smaller file system. */
export const POOL_BYTES_MIN = 256 * MIB;
/** The free room that a pool keeps is a tenth of its disk, within these limits. */
const HEADROOM = { minBytes: 192 * MIB, maxBytes: 2 * GIB };
/** A smaller change of the size is not worth a commit. */
const STEP_BYTES = 16 * MIB;
/** The pool cannot grow while it shrinks, so it moves no more than this at a time. */
const SHRINK_BYTES_MAX = GIB;
/** Data counts as room only as far as a sixteenth of it is free for metadata. Small files need about that. */
const DATA_PER_METADATA = 16;
/** A condition ends only at this multiple of its limit, because each change of a report is stored. */
const MARGIN = 1.25;
/** Writes go to the page cache, so a writer can be faster than its disk. */
const FASTEST_BYTES_PER_MS = (2 * GIB) / SECOND_MS;
const PERIOD = { minMs: 20, maxMs: SECOND_MS };

export interface Chunks {
  readonly totalBytes: number;
  readonly usedBytes: number;
}

/** The counts of btrfs itself. `statfs` also counts room for data that lacks room for its metadata. */
export interface Allocation {
  readonly sizeBytes: number;
  /** What the chunks of all kinds take on the device. */
  readonly allocatedBytes: number;
  readonly data: Chunks;
  readonly metadata: Chunks;
}

/** The file of a pool, and the disk that it is on. */
export interface Backing {
  readonly room: DiskRoom;
  readonly diskBytes: number;
  /** The part of the file that `fstrim` has given back to the disk. */
  readonly holeBytes: number;
}

export interface PoolUsage {
  readonly sizeBytes: number;
  readonly freeBytes: number;
  readonly unallocatedBytes: number;
  readonly headroomBytes: number;
  /** How much the file may still grow. */
  readonly growableBytes: number;
}

export interface Resize {
  readonly kind: "grow" | "shrink";
  readonly sizeBytes: number;
}

/** @param backing absent if the pool has a disk of its own */
export function poolUsage(allocation: Allocation, backing?: Backing): PoolUsage {
  const { allocatedBytes, data, metadata, sizeBytes } = allocation;
  const unallocatedBytes = sizeBytes - allocatedBytes;
  const forData = unallocatedBytes + data.totalBytes - data.usedBytes;
  const forMetadata = unallocatedBytes + metadata.totalBytes - metadata.usedBytes;
  const holeBytes = backing?.holeBytes ?? 0;
  const unbackedBytes = Math.max(0, holeBytes - (backing?.room.FreeBytes ?? 0));
  return {
    sizeBytes,
    freeBytes: Math.max(0, Math.min(forData, forMetadata * DATA_PER_METADATA) - unbackedBytes),
    unallocatedBytes,
    headroomBytes: headroomOf(backing?.diskBytes ?? sizeBytes),
    growableBytes: backing ? Math.max(0, spareBytes(backing.room) - holeBytes) : 0,
  };
}

/** @returns undefined if the disk has no room for a pool */
export function firstSize({ diskBytes, room }: Omit<Backing, "holeBytes">): number | undefined {
  const wantedBytes = Math.max(POOL_BYTES_MIN, headroomOf(diskBytes));
  const sizeBytes = inSteps(Math.min(wantedBytes, spareBytes(room)));
  return sizeBytes < POOL_BYTES_MIN ? undefined : sizeBytes;
}

export function planResize(usage: PoolUsage, { holeBytes, room }: Backing): Resize | undefined {
  const { freeBytes, growableBytes, headroomBytes, sizeBytes, unallocatedBytes } = usage;
  // A hole also takes the disk's reserve, because a write to it on a full disk makes the pool read-only.
  if (holeBytes > 0) return holeBytes < room.FreeBytes ? { kind: "grow", sizeBytes } : undefined;
  if (freeBytes < headroomBytes * 0.75) {
    const addedBytes = inSteps(Math.min(headroomBytes - freeBytes, growableBytes));
    return addedBytes > 0 ? { kind: "grow", sizeBytes: sizeBytes + addedBytes } : undefined;
  }
  if (freeBytes <= 2 * headroomBytes) return undefined;
  const removedBytes = inSteps(
    Math.min(
      freeBytes - headroomBytes,
      // The chunks at the end of the file move into the unallocated room.
      unallocatedBytes - headroomBytes,
      sizeBytes - POOL_BYTES_MIN,
      SHRINK_BYTES_MAX,
    ),
  );
  return removedBytes > 0 ? { kind: "shrink", sizeBytes: sizeBytes - removedBytes } : undefined;
}

export function roomState(
  usage: PoolUsage,
  before: PoolDescription["Room"],
): PoolDescription["Room"] {
  const { freeBytes, growableBytes, headroomBytes, sizeBytes } = usage;
  if (freeBytes < fullBelow(usage) * (before === "full" ? MARGIN : 1)) return "full";
  const lowBytes = Math.max(headroomBytes * 0.75, sizeBytes / 10);
  return freeBytes + growableBytes < lowBytes * (before === undefined ? 1 : MARGIN)
    ? "low"
    : undefined;
}

/** What a transfer or a copy leaves to the applications. */
export function reserveOf({ headroomBytes }: PoolUsage): number {
  return headroomBytes / 2;
}

/**
 * The free room at which a writer is stopped. One that begins near the reserve may go on until the pool is
 * full, because only a newer snapshot lets the pool drop an older one.
 * @param atStart is measured before the writer begins
 */
export function writerFloor(atStart: PoolUsage): number {
  const isNearReserve = atStart.freeBytes + atStart.growableBytes < reserveOf(atStart) * MARGIN;
  return isNearReserve ? fullBelow(atStart) : reserveOf(atStart);
}

/** The time within which the fastest writer cannot get far below the floor. */
export function nextMeasureMs({ freeBytes }: PoolUsage, floorBytes: number): number {
  const untilFloorMs = (freeBytes - floorBytes) / FASTEST_BYTES_PER_MS;
  return Math.min(PERIOD.maxMs, Math.max(PERIOD.minMs, untilFloorMs));
}

function fullBelow({ headroomBytes }: PoolUsage): number {
  return headroomBytes / 4;
}

function headroomOf(diskBytes: number): number {
  return Math.min(HEADROOM.maxBytes, Math.max(HEADROOM.minBytes, Math.floor(diskBytes / 10)));
}

function inSteps(bytes: number): number {
  return Math.floor(bytes / STEP_BYTES) * STEP_BYTES;
}
