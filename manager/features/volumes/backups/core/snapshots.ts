/**
 * Skep's snapshots in a repository. Each has the tag `skep`, the volume's key as its host, and one
 * path, which says what it contains.
 */
import { FailedPreconditionError } from "../../../../../shared/errors/cluster-error.js";
import { formatUtc } from "../../../../../shared/model/timestamp.js";
import type { Snapshot } from "../../../../../shared/records/backups.js";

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
 * restic also stores a snapshot that lacks files, and only its exit status says so. So a snapshot with this pattern
 * among its `excludes` counts only if it has a completion mark. The pattern excludes nothing. A tag in its place would
 * keep such snapshots from displacing those of release 0.5.0 and earlier, which count without a mark.
 */
export const NEEDS_COMPLETION_MARK = "/needs-completion-mark";

/**
 * A _mark_ is a snapshot whose path is one of these prefixes and the beginning of another snapshot's id. A tag on that
 * snapshot would need an exclusive lock, which any other upload prevents.
 */
export const COMPLETE_PATH = "/complete-";
export const INCOMPLETE_PATH = "/incomplete-";
/** Completion marks have a host of their own, so that neither `keep` nor restic's `latest` counts them. */
export const COMPLETE_HOST = "@complete";

/** `isIncomplete`: it is to be removed. So is a mark that calls a snapshot incomplete. */
export type StoredSnapshot = Snapshot & { readonly isIncomplete?: true };

/** By volume, newest first. */
export type Snapshots = ReadonlyMap<string, readonly StoredSnapshot[]>;

export interface ListedSnapshot {
  readonly id?: unknown;
  /** The id that it had before `restic copy`. */
  readonly original?: unknown;
  readonly excludes?: unknown;
  readonly time?: unknown;
  readonly hostname?: unknown;
  readonly paths?: unknown;
  readonly tags?: unknown;
  readonly summary?: { readonly total_bytes_processed?: unknown } | null;
}

interface ListedGroup {
  readonly keep?: readonly (ListedSnapshot | null)[] | null;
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

/**
 * A snapshot that lacks its completion mark is incomplete if its lineage has a newer good one. Otherwise it is left
 * out, and so is not removed: its mark may be about to follow, or may have been lost in a copy of the repository.
 * @param json the output of `restic snapshots --json`
 * @throws FailedPreconditionError
 */
export function parseSnapshots(json: string): Snapshots {
  const all = listedIn(json);
  const incompleteIds = markedIds(all, INCOMPLETE_PATH);
  const completeIds = new Set(markedIds(all, COMPLETE_PATH).map(shortId));
  const unmarked = new Set<StoredSnapshot>();
  const byKey = new Map<string, StoredSnapshot[]>();
  for (const listed of all) {
    const snapshot = readSnapshot(listed, incompleteIds);
    const { hostname: key } = listed;
    if (snapshot === undefined || typeof key !== "string") continue;
    const needsMark = [listed.excludes].flat().includes(NEEDS_COMPLETION_MARK);
    const hasMark = shortIdsOf(listed).some((id) => completeIds.has(id));
    if (needsMark && !hasMark && !snapshot.isIncomplete) unmarked.add(snapshot);
    const ofKey = byKey.get(key) ?? [];
    ofKey.push(snapshot);
    byKey.set(key, ofKey);
  }
  return new Map([...byKey].map(([key, ofKey]) => [key, judgeUnmarked(ofKey, unmarked)]));
}

/** @returns the snapshots of one volume, newest first */
function judgeUnmarked(
  snapshots: readonly StoredSnapshot[],
  unmarked: ReadonlySet<StoredSnapshot>,
): StoredSnapshot[] {
  const judged: StoredSnapshot[] = [];
  const lineagesWithGood = new Set<string | undefined>();
  for (const snapshot of snapshots.toSorted((a, b) => b.atMs - a.atMs)) {
    if (!unmarked.has(snapshot)) {
      judged.push(snapshot);
      if (!snapshot.isIncomplete) lineagesWithGood.add(snapshot.lineage);
    } else if (lineagesWithGood.has(snapshot.lineage)) {
      judged.push({ ...snapshot, isIncomplete: true });
    }
  }
  return judged;
}

/** The ids of the completion marks that only these snapshots need. @param ids their beginnings */
export function completionMarksOf(json: string, ids: readonly string[]): readonly string[] {
  const all = listedIn(json);
  const isNamed = ({ id }: ListedSnapshot): boolean =>
    ids.some((start) => String(id).startsWith(start));
  const needless = new Set(all.filter(isNamed).flatMap(shortIdsOf));
  for (const id of all.filter((listed) => !isNamed(listed)).flatMap(shortIdsOf))
    needless.delete(id);
  return all
    .filter(({ paths }) => needless.has(shortId(markedId(paths, COMPLETE_PATH) ?? "")))
    .map(({ id }) => id)
    .filter(isSnapshotId);
}

function listedIn(json: string): readonly ListedSnapshot[] {
  return (parseList(json) as readonly (ListedSnapshot | null)[]).filter(
    (listed) => listed !== null,
  );
}

function shortIdsOf({ id, original }: ListedSnapshot): string[] {
  return [id, original].filter(isSnapshotId).map(shortId);
}

/** The id as `restic backup` prints it. */
function shortId(id: string): string {
  return id.slice(0, 8);
}

/** @returns undefined for a snapshot that does not have the form of Skep's snapshots */
function readSnapshot(
  { id, paths, summary, tags, time }: ListedSnapshot,
  incompleteIds: readonly string[],
): StoredSnapshot | undefined {
  const isMark = markedId(paths, INCOMPLETE_PATH) !== undefined;
  const content = isMark ? "files" : contentOf(paths);
  const atMs = typeof time === "string" ? Date.parse(time) : NaN;
  if (!isSnapshotId(id) || !Number.isFinite(atMs) || content === undefined) return undefined;
  const size = summary?.total_bytes_processed;
  const isIncomplete = isMark || incompleteIds.some((start) => id.startsWith(start));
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

function markedIds(all: readonly ListedSnapshot[], prefix: string): string[] {
  return all.map(({ paths }) => markedId(paths, prefix)).filter((id) => id !== undefined);
}

function markedId(paths: unknown, prefix: string): string | undefined {
  const path = Array.isArray(paths) ? paths.join() : "";
  const id = path.slice(prefix.length);
  return path.startsWith(prefix) && /^[\da-f]{8,}$/.test(id) ? id : undefined;
}

function lineageIn(tags: unknown): Pick<Snapshot, "lineage"> {
  const isLineage = (tag: unknown): tag is string =>
    typeof tag === "string" && tag.startsWith(LINEAGE_TAG);
  const tag = Array.isArray(tags) ? tags.find(isLineage) : undefined;
  return tag === undefined ? {} : { lineage: tag.slice(LINEAGE_TAG.length) };
}

/**
 * restic counts every snapshot, so nothing expires in a group in which it would keep one that is not good.
 * @param json the output of `restic forget --json`, which is empty without snapshots
 * @returns the ids
 */
export function parseExpired(json: string, goodIds: ReadonlySet<string>): readonly string[] {
  return (parseList(json.trim() || "[]") as readonly (ListedGroup | null)[])
    .filter((group) => (group?.keep ?? []).every((listed) => goodIds.has(String(listed?.id))))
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

export function goodSnapshotsOf(snapshots: Snapshots, key: string): readonly Snapshot[] {
  return (snapshots.get(key) ?? []).filter(({ isIncomplete }) => !isIncomplete);
}

export function describeSnapshot({ atMs, id }: Snapshot): string {
  return `backup ${id.slice(0, 8)} of ${formatUtc(atMs)}`;
}
