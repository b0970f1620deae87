/**
 * The paths within a pool.
 *
 * - `copies/ID` is the subvolume of a copy, and the link `names/ID` has the name of its volume.
 * - `unfinished/ID` marks a copy that is being created or removed. Only such a copy is ever deleted.
 * - `snapshots/KEY/ID/data` is a snapshot. A read-only subvolume cannot be moved, but its directory can.
 * - `incoming/` has the snapshots that are being received.
 *
 * This is format 1. A later one has its number in the file `format`, with which `pool.sh` refuses the pool.
 */
import type { SnapshotName } from "../../../../shared/model/standby/moment.js";
import { escapeName, unescapeName } from "../../../engine/core/pooled-options.js";

const LIST_LINE =
  /^ID (\d+) gen (\d+) cgen (\d+) top level \d+ parent_uuid (\S+) +uuid (\S+) +path (\S+)$/;

export interface Subvolume {
  readonly uuid: string;
  /** The subvolume of which it is a snapshot. */
  readonly parentUuid: string;
  /** The last transaction that has changed it, or has taken a snapshot of it. */
  readonly generation: number;
  readonly createdGeneration: number;
}

export interface PoolContent {
  /** By the id of the copy. */
  readonly copies: ReadonlyMap<string, Subvolume>;
  /** The oldest first. */
  readonly snapshots: readonly (SnapshotName & Subvolume)[];
}

export interface Marks {
  /** The name of each copy's volume when the copy was created. */
  readonly names: ReadonlyMap<string, string>;
  readonly unfinished: ReadonlySet<string>;
}

export function snapshotDirectory({ id, key }: SnapshotName): string {
  return `snapshots/${escapeName(key)}/${escapeName(id)}`;
}

export function snapshotPath(snapshot: SnapshotName): string {
  return `${snapshotDirectory(snapshot)}/data`;
}

/** @param lines of `btrfs subvolume list -c -q -u` */
export function parseContent(lines: readonly string[]): PoolContent {
  const copies = new Map<string, Subvolume>();
  const snapshots: (SnapshotName & Subvolume)[] = [];
  const matches = lines.map((line) => LIST_LINE.exec(line)).filter((match) => match !== null);
  // A new subvolume has a higher number than all that exist.
  for (const match of matches.sort((a, b) => Number(a[1]) - Number(b[1]))) {
    const [, , generation, created, parentUuid = "", uuid = "", path = ""] = match;
    const subvolume = {
      uuid,
      parentUuid,
      generation: Number(generation),
      createdGeneration: Number(created),
    };
    const copyId = unescapeName(/^copies\/([^/]+)$/.exec(path)?.[1]);
    if (copyId !== undefined) copies.set(copyId, subvolume);
    const parts = /^snapshots\/([^/]+)\/([^/]+)\/data$/.exec(path);
    const key = unescapeName(parts?.[1]);
    const id = unescapeName(parts?.[2]);
    if (key !== undefined && id !== undefined) snapshots.push({ key, id, ...subvolume });
  }
  return { copies, snapshots };
}

/** @param lines each has the path of a mark, and the target if it is a link */
export function parseMarks(lines: readonly string[]): Marks {
  const names = new Map<string, string>();
  const unfinished = new Set<string>();
  for (const line of lines) {
    const [kind, escapedId, escapedName] = line.split(/[/ ]/);
    const copyId = unescapeName(escapedId);
    const name = unescapeName(escapedName);
    if (copyId === undefined) continue;
    if (kind === "unfinished") unfinished.add(copyId);
    else if (name !== undefined) names.set(copyId, name);
  }
  return { names, unfinished };
}
