/** Stores the cluster's images beside its state, and reads them back (`core/image-archives.ts`). */
import { createHash } from "node:crypto";

import { ClusterError, InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import { CLUSTER_BACKUP } from "../../../../shared/model/backup.js";
import type { Blob, StoredImage } from "../../../../shared/model/stored-image.js";
import { CommandFailedError } from "../../../dispatcher/node-access/tunnels/container-commands.js";
import type { StoreView } from "../../../store/core/view.js";
import { holdersOf } from "../../images/core/image-use.js";
import { archiveBytes, type BlobSink, packBlobs, unpackBlobs } from "./blob-archive.js";
import {
  type Archive,
  archivePath,
  archivesWith,
  archiveTags,
  type ImageSnapshots,
  INDEX_PATH,
  neededAt,
  unneededSnapshots,
} from "./core/image-archives.js";
import type { JobContext } from "./job-context.js";
import type { Restic } from "./restic.js";

export type ImageRepository = Pick<Restic, "backUpImageFile" | "dump" | "imageSnapshots">;
type ImageContext = Pick<JobContext, "images" | "onStep" | "signal" | "store">;
type NewArchive = Pick<Archive, "digests" | "path">;

/**
 * Uploads the blobs that the repository lacks, also those of images that are pushed meanwhile. An image that
 * no manager has is left out.
 * @param atMs the time of the state's backup
 * @returns why an image could not be stored
 */
export async function uploadImages(
  context: ImageContext,
  restic: ImageRepository,
  atMs: number,
): Promise<string | undefined> {
  const { signal, store } = context;
  const stored = await restic.imageSnapshots();
  const archives: NewArchive[] = [...stored.archives];
  const digests = new Set(archives.flatMap((archive) => archive.digests));
  let failure: string | undefined;
  for (const image of eachImage(context)) {
    const blobs = image.blobs.filter(({ digest }) => !digests.has(digest));
    if (blobs.length === 0 || holdersOf(store.committed, image).length === 0) continue;
    try {
      archives.unshift(await uploadArchive(context, restic, { ...image, blobs }, atMs));
      for (const { digest } of blobs) digests.add(digest);
    } catch (error) {
      if (!(error instanceof ClusterError) || signal.aborted) throw error;
      if (store.committed.image(image.id) !== undefined)
        failure ??= `${nameOf(image)}: ${error.message}`;
      // restic would try each further image for minutes, too.
      if (failure !== undefined && error instanceof CommandFailedError) break;
    }
  }
  const needed = archivesWith(archives, blobsOf(store.committed));
  await updateIndex(restic, stored, new Set(needed.map(({ path }) => path)), atMs);
  return failure;
}

/** Stores a new index, unless the index that applies at this time already names exactly these archives. */
async function updateIndex(
  restic: ImageRepository,
  stored: ImageSnapshots,
  paths: ReadonlySet<string>,
  atMs: number,
): Promise<void> {
  const indexed = neededAt(stored, atMs);
  const tags = [...paths];
  if (paths.size === indexed.size && tags.every((path) => indexed.has(path))) return;
  const content = [Buffer.from(`${tags.join("\n")}\n`)];
  await restic.backUpImageFile({ path: INDEX_PATH, tags, atMs, content });
}

/** Yields every image once, also those that are pushed during the iteration. */
function* eachImage({ store }: ImageContext): Iterable<StoredImage> {
  const seen = new Set<string>();
  for (;;) {
    const unseen = store.committed.images().filter(({ id }) => !seen.has(id));
    if (unseen.length === 0) return;
    for (const { id } of unseen) seen.add(id);
    yield* unseen;
  }
}

async function uploadArchive(
  { images, onStep }: ImageContext,
  restic: ImageRepository,
  image: StoredImage,
  atMs: number,
): Promise<NewArchive> {
  const { blobs, id } = image;
  onStep(`uploading the image ${nameOf(image)}`);
  const path = archivePath(id);
  const tags = archiveTags(blobs, archiveBytes(blobs));
  const content = packBlobs(blobs, (digest) => images.read(digest));
  await restic.backUpImageFile({ path, tags, atMs, content });
  return { path, digests: blobs.map(({ digest }) => digest) };
}

/**
 * Reads the blobs of a backed-up state, as far as its backup has them.
 * @throws InvalidArgumentError an archive is damaged or missing; another ClusterError: it could not be read
 */
export async function downloadImages(
  restic: ImageRepository,
  state: { readonly view: StoreView; readonly atMs: number },
  openSink: () => Promise<BlobSink>,
): Promise<void> {
  const blobs = blobsOf(state.view);
  if (blobs.length === 0) return;
  const stored = await restic.imageSnapshots();
  const wanted = new Map(blobs.map(({ digest, size }) => [digest, size]));
  const openIfWanted = ({ digest, size }: Blob): Promise<BlobSink> | undefined => {
    if (wanted.get(digest) !== size) return undefined;
    wanted.delete(digest);
    return openSink();
  };
  for (const { id, path } of archivesWith(stored.archives, blobs))
    await unpackBlobs(restic.dump(id, path), openIfWanted);
  const complete = stored.archives.filter((archive) => archive.digests.length > 0);
  const completePaths = new Set(complete.map((archive) => archive.path));
  const lost = [...neededAt(stored, state.atMs)].find((path) => !completePaths.has(path));
  if (wanted.size > 0 && lost !== undefined)
    throw new InvalidArgumentError(`the repository has lost the archive of images ${lost}`);
}

/** Compares a blob with its digest, and stores nothing. */
export function checkingSink(): Promise<BlobSink> {
  const hash = createHash("sha256");
  return Promise.resolve({
    append(content) {
      for (const chunk of content) hash.update(chunk);
      return Promise.resolve();
    },
    commit: (digest) =>
      digest === `sha256:${hash.digest("hex")}`
        ? Promise.resolve()
        : Promise.reject(new InvalidArgumentError(`the blob ${digest} of an image is damaged`)),
    [Symbol.asyncDispose]: () => Promise.resolve(),
  });
}

/** The ids of the snapshots of images that no backup needs any more once these snapshots are removed. */
export async function imagesOnlyOf(
  restic: Pick<Restic, "imageSnapshots" | "snapshots">,
  ids: readonly string[],
): Promise<readonly string[]> {
  const states = (await restic.snapshots()).get(CLUSTER_BACKUP) ?? [];
  const staying = states.filter(({ id }) => !ids.some((start) => id.startsWith(start)));
  if (staying.length === states.length) return [];
  return unneededSnapshots(await restic.imageSnapshots(), staying);
}

function blobsOf(view: StoreView): readonly Blob[] {
  return view.images().flatMap(({ blobs }) => blobs);
}

function nameOf({ id, names }: StoredImage): string {
  return names[0] ?? id;
}
