/** The room that a node's disks have for Skep's own work. docs/design/backups.md describes the guard. */
import { inLargestUnit } from "../core/bytes.js";
import type { NodeId } from "./ids.js";
import type { Labels } from "./settings/setting.js";

/** The label of a container that its node removes, with its anonymous volumes, when a disk runs short. */
export const DISK_GUARD_LABEL = "skep.disk-guard";

/**
 * A `writer` is stopped when a disk has reached its reserve. A `reader` is not meant to write to the disk, so it
 * also runs on a disk that is short already, and is stopped when half of the rest is gone.
 */
export type GuardedWork = "reader" | "writer";

/** Reads from a container's labels how it is guarded, if at all. */
export function guardedWorkOf(labels: Labels | undefined): GuardedWork | undefined {
  const work = labels?.[DISK_GUARD_LABEL];
  return work === "reader" || work === "writer" ? work : undefined;
}

/** The prefix of these paths in the container API of a node. */
export const ROOM_PATH = "/skep/v1/disk/";

/** Each path takes the name of a volume as the parameter `volume`. */
export const ROOM_PATHS = {
  room: `${ROOM_PATH}room`,
  size: `${ROOM_PATH}size`,
  /** This path answers only when the volume's disk has reached its reserve. */
  shortage: `${ROOM_PATH}shortage`,
} as const;

export interface DiskPlace {
  readonly nodeId: NodeId;
  /** The name of a volume. If it is absent, the disk of new volumes is meant. */
  readonly volume?: string;
}

export interface DiskRoom {
  /** A directory on the file system. */
  readonly Path: string;
  readonly FreeBytes: number;
  /** The part of the free space that Skep's own work leaves to the services. */
  readonly ReserveBytes: number;
}

export interface NodeRoom {
  /** The disk of the volume that was asked for, or of new volumes. */
  readonly Volumes: DiskRoom;
  /** The disk that has the files of containers. */
  readonly Containers: DiskRoom;
  /** When and why the node has last stopped a guarded task. */
  readonly LastStop?: { readonly AgeMs: number; readonly Reason: string };
}

/** The free space above the reserve. It is negative if the disk is below its reserve. */
export function spareBytes({ FreeBytes, ReserveBytes }: DiskRoom): number {
  return FreeBytes - ReserveBytes;
}

export function describeRoom(hostname: string, room: DiskRoom): string {
  const free = describeSize(room.FreeBytes);
  const reserve = describeSize(room.ReserveBytes);
  return `node ${hostname} has ${free} free in ${room.Path}, and Skep leaves ${reserve} to the services`;
}

const SIZE_DIGITS = 4;

export function describeSize(bytes: number): string {
  const { size, unit } = inLargestUnit(bytes);
  return `${Number(size.toPrecision(SIZE_DIGITS))}${unit}`;
}
