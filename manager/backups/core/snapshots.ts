/**
 * Skep's snapshots in a repository. Each has the tag `skep`, the volume's key as its host, and one
 * path, which says what it contains.
 */
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { formatUtc } from "../../../shared/model/timestamp.js";
import type { Snapshot } from "../../../shared/records/backups.js";

export const SNAPSHOT_TAG = "skep";
/** `keep` counts the snapshots with this tag separately, or an operator could displace all others. */
const OPERATOR_TAG = "operator";
const LINEAGE_TAG = "lineage=";

export const CONTENT_PATHS = {
  files: "/volume",
  dump: "/dump",
  state: "/cluster.skep",
} as const satisfies Record<Snapshot["content"], string>;

const CONTENTS = ["files", "dump", "state"] as const;

/**
 * A snapshot whose path is this prefix and the beginning of an id is a _mark_. It says that the snapshot with that
 * id is incomplete.
 */
export const INCOMPLETE_PATH = "/incomplete-";
const MARK = new RegExp(`^${INCOMPLETE_PATH}([\\da-f]{8,})$`);

/** A mark is incomplete too, so that it is removed with the snapshot that it names. */
export type StoredSnapshot = Snapshot & { readonly isIncomplete?: true };

/** By volume, newest first. */
export type Snapshots = ReadonlyMap<string, readonly StoredSnapshot[]>;

export interface ListedSnapshot {
  readonly id?: unknown;
  readonly time?: unknown;
  readonly hostname?: unknown;
  readonly paths?: unknown;
  readonly tags?: unknown;
  readonly summary?: { readonly total_bytes_processed?: unknown } | null;
}

interface ListedGroup {
  readonly remove?: readonly (ListedSnapshot | null)[] | null;
}

/** Backups displace only those with the same tags. */
export function snapshotTags({
  isByOperator,
  lineage,
}: {
  readonly isByOperator: boolean;
  readonly lineage: string;
}): readonly string[] {
  return [
    SNAPSHOT_TAG,
    ...(isByOperator ? [OPERATOR_TAG] : []),
    ...(lineage === "" ? [] : [LINEAGE_TAG + lineage]),
  ];
}

/** @param json the output of `restic snapshots --json` @throws FailedPreconditionError */
export function parseSnapshots(json: string): Snapshots {
  const all = (parseList(json) as readonly (ListedSnapshot | null)[]).filter(
    (listed) => listed !== null,
  );
  const markedIds = all.map(({ paths }) => markedId(paths)).filter((id) => id !== undefined);
  const snapshots = new Map<string, StoredSnapshot[]>();
  for (const listed of all) {
    const snapshot = readSnapshot(listed, markedIds);
    const { hostname: key } = listed;
    if (snapshot === undefined || typeof key !== "string") continue;
    const ofKey = snapshots.get(key) ?? [];
    ofKey.push(snapshot);
    snapshots.set(key, ofKey);
  }
  for (const ofKey of snapshots.values()) ofKey.sort((a, b) => b.atMs - a.atMs);
  return snapshots;
}

/** @returns undefined for a snapshot that does not have the form of Skep's snapshots */
function readSnapshot(
  { id, paths, summary, tags, time }: ListedSnapshot,
  markedIds: readonly string[],
): StoredSnapshot | undefined {
  const isMark = markedId(paths) !== undefined;
  const content = isMark ? "files" : contentOf(paths);
  const atMs = typeof time === "string" ? Date.parse(time) : NaN;
  if (!isSnapshotId(id) || !Number.isFinite(atMs) || content === undefined) return undefined;
  const size = summary?.total_bytes_processed;
  const isIncomplete = isMark || markedIds.some((start) => id.startsWith(start));
  return {
    id,
    atMs,
    content,
    bytes: typeof size === "number" ? size : 0,
    ...lineageIn(tags),
    ...(isIncomplete && { isIncomplete }),
  };
}

function contentOf(paths: unknown): Snapshot["content"] | undefined {
  if (!Array.isArray(paths) || paths.length !== 1) return undefined;
  return CONTENTS.find((content) => CONTENT_PATHS[content] === paths[0]);
}

function markedId(paths: unknown): string | undefined {
  return Array.isArray(paths) ? MARK.exec(paths.join())?.[1] : undefined;
}

function lineageIn(tags: unknown): Pick<Snapshot, "lineage"> {
  const isLineage = (tag: unknown): tag is string =>
    typeof tag === "string" && tag.startsWith(LINEAGE_TAG);
  const tag = Array.isArray(tags) ? tags.find(isLineage) : undefined;
  return tag === undefined ? {} : { lineage: tag.slice(LINEAGE_TAG.length) };
}

/** @param json the output of `restic forget --json`, which is empty without snapshots @returns the ids */
export function parseExpired(json: string): readonly string[] {
  return (parseList(json.trim() || "[]") as readonly (ListedGroup | null)[])
    .flatMap((group) => group?.remove)
    .map((listed) => listed?.id)
    .filter(isSnapshotId);
}

export function isSnapshotId(id: unknown): id is string {
  return typeof id === "string" && /^[\da-f]{64}$/.test(id);
}

export function parseList(json: string): readonly unknown[] {
  try {
    const list: unknown = JSON.parse(json);
    if (Array.isArray(list)) return list;
  } catch {
    // Output that is no JSON gets the same error as JSON that is no list.
  }
  throw new FailedPreconditionError("restic has printed no list of snapshots: check its image");
}

export function describeSnapshot({ atMs, id }: Snapshot): string {
  return `backup ${id.slice(0, 8)} of ${formatUtc(atMs)}`;
}
