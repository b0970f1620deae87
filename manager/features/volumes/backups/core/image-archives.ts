/**
 * The cluster's images in a repository. Their snapshots have the host `@images`, and are of two kinds:
 *
 * - An _archive_ has the blobs of one image that no earlier archive has. Its tags list them, so a backup finds
 *   out what is stored without reading it.
 * - An _index_ names the archives that the backups of the state need, from its own time until the time of the next index.
 */
import type { Blob } from "../../../../../shared/model/stored-image.js";
import { isSnapshotId, type ListedSnapshot, parseList } from "./snapshots.js";

export const IMAGES_HOST = "@images";
export const INDEX_PATH = "/index";

interface ImageSnapshot {
  readonly id: string;
  readonly atMs: number;
}

export interface Archive extends ImageSnapshot {
  /** Indexes name the archive by its path, because `restic copy` changes ids. */
  readonly path: string;
  /** The list is empty if restic has stored only the beginning of the archive. */
  readonly digests: readonly string[];
}

interface Index extends ImageSnapshot {
  readonly paths: readonly string[];
}

export interface ImageSnapshots {
  /** The newest is first. */
  readonly archives: readonly Archive[];
  readonly indexes: readonly Index[];
}

export function archivePath(imageId: string): string {
  return `/${imageId.slice("sha256:".length)}.tar`;
}

/** restic takes a broken connection for the end of its input, so a tag states the size. */
export function archiveTags(blobs: readonly Blob[], bytes: number): readonly string[] {
  return [sizeTag(bytes), ...blobs.map(({ digest }) => digest)];
}

function sizeTag(bytes: unknown): string {
  return `bytes=${String(bytes)}`;
}

/** @param json the output of `restic snapshots --json` @throws FailedPreconditionError */
export function parseImageSnapshots(json: string): ImageSnapshots {
  const archives: Archive[] = [];
  const indexes: Index[] = [];
  for (const listed of parseList(json) as readonly (ListedSnapshot | null)[]) {
    const { id, paths, summary, time } = listed ?? {};
    const atMs = Date.parse(String(time));
    const path = String(paths);
    if (!isSnapshotId(id) || Number.isNaN(atMs)) continue;
    const tags = Array.isArray(listed?.tags) ? listed.tags.map(String) : [];
    const size = sizeTag(summary?.total_bytes_processed);
    const digests = tags.includes(size) ? tags.filter((tag) => tag !== size) : [];
    if (path === INDEX_PATH) indexes.push({ id, atMs, paths: tags });
    else if (/^\/[\da-f]{64}\.tar$/.test(path)) archives.push({ id, atMs, path, digests });
  }
  return { archives: archives.sort((a, b) => b.atMs - a.atMs), indexes };
}

/** The archives to read for these blobs. A blob that is in no archive is left out. */
export function archivesWith<A extends Pick<Archive, "digests">>(
  archives: readonly A[],
  blobs: readonly Blob[],
): readonly A[] {
  const wanted = new Set(blobs.map(({ digest }) => digest));
  const needed: A[] = [];
  for (const archive of archives) {
    if (archive.digests.some((digest) => wanted.has(digest))) needed.push(archive);
    for (const digest of archive.digests) wanted.delete(digest);
  }
  return needed;
}

/** The paths of the archives that a backup of the state from this time needs. */
export function neededAt(stored: ImageSnapshots, atMs: number): ReadonlySet<string> {
  return new Set(indexesAt(stored, atMs).flatMap(({ paths }) => paths));
}

/**
 * The ids of the snapshots that no backup of the state needs. Snapshots that are newer than the last backup
 * stay, because a backup stores its images first.
 */
export function unneededSnapshots(
  stored: ImageSnapshots,
  states: readonly { readonly atMs: number }[],
): readonly string[] {
  const lastMs = states.reduce((last, { atMs }) => Math.max(last, atMs), 0);
  const indexes = new Set([
    ...states.flatMap(({ atMs }) => indexesAt(stored, atMs)),
    ...stored.indexes.filter(({ atMs }) => atMs > lastMs),
  ]);
  const needed = new Set([...indexes].flatMap(({ paths }) => paths));
  const stays = ({ atMs, digests, path }: Archive): boolean =>
    digests.length > 0 && (needed.has(path) || atMs > lastMs);
  return [
    ...stored.indexes.filter((index) => !indexes.has(index)),
    ...stored.archives.filter((archive) => !stays(archive)),
  ].map(({ id }) => id);
}

/** The newest index up to this time. A backup that was begun again may have left several with the same time. */
function indexesAt({ indexes }: ImageSnapshots, untilMs: number): readonly Index[] {
  const earlier = indexes.filter(({ atMs }) => atMs <= untilMs);
  const lastMs = earlier.reduce((last, { atMs }) => Math.max(last, atMs), 0);
  return earlier.filter(({ atMs }) => atMs === lastMs);
}
