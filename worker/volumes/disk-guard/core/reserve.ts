/** How much of a disk Skep's own work leaves free, and how often it must look to keep that. */
import { GIB, MIB } from "../../../../shared/core/bytes.js";
import { SECOND_MS } from "../../../../shared/core/time.js";
import type { DiskUsage } from "../../../../shared/docker-api/cluster-usage.js";
import {
  describeRoom,
  type DiskRoom,
  type GuardedWork,
} from "../../../../shared/model/disk-room.js";
import type { DiskLimits } from "../../../disk/core/disk-space.js";

/**
 * The smallest reserve. It must absorb what a writer adds before it has stopped, and what a
 * database writes until the scratch data is removed.
 */
const RESERVE_MIN_BYTES = 512 * MIB;
/** The work stops this many percentage points before its node would take no new tasks. */
const DISTANCE_TO_FULL = 2;

/** Writes go to the page cache, so a writer can be faster than its disk. */
const FASTEST_BYTES_PER_MS = (4 * GIB) / SECOND_MS;
const PERIOD = { minMs: 20, maxMs: SECOND_MS };

/** The free space and the free inodes at which guarded work is stopped. */
export interface Floor {
  readonly bytes: number;
  readonly inodes: number;
}

export function roomOf(usage: DiskUsage, limits: DiskLimits): DiskRoom {
  return {
    Path: usage.Path,
    FreeBytes: freeOf(usage).bytes,
    ReserveBytes: reserveOf(usage, limits).bytes,
  };
}

/**
 * A writer is stopped at the reserve. Other work may go on to half of the reserve, or to half of
 * the free space if that is less.
 * @param usage is measured at the start of the work
 */
export function floorOf(work: GuardedWork, usage: DiskUsage, limits: DiskLimits): Floor {
  const reserve = reserveOf(usage, limits);
  if (work === "writer") return reserve;
  const free = freeOf(usage);
  return {
    bytes: Math.min(reserve.bytes, free.bytes) / 2,
    inodes: Math.min(reserve.inodes, free.inodes) / 2,
  };
}

/**
 * Describes the shortage in a sentence, or returns undefined if the disk is not below the floor.
 */
export function describeShortage(
  hostname: string,
  usage: DiskUsage,
  floor: Floor,
  limits: DiskLimits,
): string | undefined {
  const free = freeOf(usage);
  if (free.bytes < floor.bytes) return describeRoom(hostname, roomOf(usage, limits));
  if (free.inodes >= floor.inodes) return undefined;
  const { inodes } = reserveOf(usage, limits);
  return `node ${hostname} has ${free.inodes} free inodes in ${usage.Path}, and Skep leaves ${inodes} to the services`;
}

/**
 * Returns the time until the next reading, within which the fastest writer cannot get far below the
 * floor.
 */
export function nextReadingMs(usage: DiskUsage, floor: Floor): number {
  const untilFloorMs = (freeOf(usage).bytes - floor.bytes) / FASTEST_BYTES_PER_MS;
  return Math.min(PERIOD.maxMs, Math.max(PERIOD.minMs, untilFloorMs));
}

function reserveOf({ TotalBytes, TotalInodes }: DiskUsage, { fullAbove }: DiskLimits): Floor {
  const percent = 100 - fullAbove + DISTANCE_TO_FULL;
  // A small disk must leave some room for the work, too.
  const leastBytes = Math.min(RESERVE_MIN_BYTES, TotalBytes / 4);
  return {
    bytes: Math.ceil(Math.max(leastBytes, (TotalBytes * percent) / 100)),
    inodes: Math.ceil((TotalInodes * percent) / 100),
  };
}

function freeOf(usage: DiskUsage): Floor {
  return {
    bytes: usage.TotalBytes - usage.UsedBytes,
    inodes: usage.TotalInodes - usage.UsedInodes,
  };
}
