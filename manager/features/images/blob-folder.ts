/**
 * The files of images on one manager, named by their digests. A file gets that name only after its
 * content was verified and synced, so a crash leaves none that is incomplete.
 */
import { createHash, randomUUID } from "node:crypto";
import { type FileHandle, open, rename, rm, stat, statfs } from "node:fs/promises";
import { join } from "node:path";

import { Wakeup } from "../../../shared/async/wakeup.js";
import { GIB, inLargestUnit, MIB } from "../../../shared/core/bytes.js";
import { makePrivateFolder, syncFolder } from "../../../shared/durable-file.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
} from "../../../shared/errors/cluster-error.js";
import type { Blob } from "../../../shared/model/stored-image.js";
import type { Clock } from "../../../shared/ports/clock.js";
import { blobPath, namesIn } from "./blob-files.js";
import { isDigest } from "./core/manifest.js";

/** The Raft log is on the same disk, and must not find it full. */
const RESERVE = { bytes: GIB, share: 0.1 };
/** A write costs about the same whatever its size, and TLS delivers 16 KiB at a time. */
const BATCH_BYTES = MIB;
/** Unsynced data would delay the syncs of the Raft log. */
const SYNC_BYTES = 32 * MIB;

export interface BlobFolderOptions {
  readonly path: string;
  /** The most that pushes may bring the folder to. */
  readonly limitBytes: number;
  readonly clock: Clock;
}

interface Entry {
  readonly size: number;
  /** When a push last relied on the blob, or else when this manager started. */
  claimedAtMs: number;
}

/**
 * Where a blob comes from. This manager's limit does not apply to a `copy`, because another manager
 * has accepted that blob.
 */
export type BlobOrigin = "push" | "copy";

export class BlobFolder {
  readonly #options: BlobFolderOptions;
  readonly #entries = new Map<string, Entry>();
  readonly #writers = new Set<BlobWriter>();
  #created: Promise<void> | undefined;

  constructor(options: BlobFolderOptions) {
    this.#options = options;
  }

  /** Reads the folder, and removes what a crash has left. */
  async load(): Promise<void> {
    const { clock, path } = this.#options;
    const names = await namesIn(path);
    for (const name of names) {
      const digest = `sha256:${name}`;
      const file = join(path, name);
      if (!isDigest(digest)) await rm(file, { force: true, recursive: true });
      else this.#entries.set(digest, { size: (await stat(file)).size, claimedAtMs: clock.nowMs() });
    }
    // The name of the last file before a crash may not have been synced.
    if (names.length > 0) await syncFolder(path);
  }

  has({ digest, size }: Blob): boolean {
    return this.#entries.get(digest)?.size === size;
  }

  sizeOf(digest: string): number | undefined {
    return this.#entries.get(digest)?.size;
  }

  /** Keeps the blob for a push that relies on it. @returns whether it is here */
  claim(digest: string): boolean {
    const entry = this.#entries.get(digest);
    if (entry !== undefined) entry.claimedAtMs = this.#options.clock.nowMs();
    return entry !== undefined;
  }

  /**
   * Ends the claims of a push whose image is listed. From now on, the list of images decides
   * whether the blobs stay.
   */
  settle(blobs: readonly Blob[]): void {
    for (const { digest } of blobs) {
      const entry = this.#entries.get(digest);
      if (entry !== undefined) entry.claimedAtMs = Number.NEGATIVE_INFINITY;
    }
  }

  unclaimedFor(ageMs: number): string[] {
    const beforeMs = this.#options.clock.nowMs() - ageMs;
    return [...this.#entries]
      .filter(([, entry]) => entry.claimedAtMs <= beforeMs)
      .map(([name]) => name);
  }

  pathOf(digest: string): string {
    return blobPath(this.#options.path, digest);
  }

  async remove(digest: string): Promise<void> {
    this.#entries.delete(digest);
    await rm(this.pathOf(digest), { force: true });
  }

  /** The caller disposes of the writer. */
  async begin(origin: BlobOrigin): Promise<BlobWriter> {
    const { clock, path: folder } = this.#options;
    await (this.#created ??= makePrivateFolder(folder)).catch((error: unknown) => {
      this.#created = undefined;
      throw storageError(error);
    });
    const path = join(folder, `upload-${randomUUID()}`);
    const file = await open(path, "wx", 0o600).catch((error: unknown) => {
      throw storageError(error);
    });
    const writer: BlobWriter = new BlobWriter(path, file, {
      checkRoom: (bytes) => this.#checkRoom(origin, bytes),
      keep: async ({ digest, size }) => {
        await rename(path, this.pathOf(digest));
        await syncFolder(folder);
        this.#entries.set(digest, { size, claimedAtMs: clock.nowMs() });
      },
      release: async () => {
        this.#writers.delete(writer);
        await rm(path, { force: true });
      },
    });
    this.#writers.add(writer);
    return writer;
  }

  /** @throws FailedPreconditionError */
  async #checkRoom(origin: BlobOrigin, bytes: number): Promise<void> {
    const { limitBytes, path } = this.#options;
    const used = [...this.#entries.values(), ...this.#writers].reduce(
      (sum, { size }) => sum + size,
      0,
    );
    if (origin === "push" && used + bytes > limitBytes)
      throw new FailedPreconditionError(
        `the images of the cluster would exceed their limit of ${formatSize(limitBytes)}: remove some with skep image rm IMAGE, or raise --image-store-limit of skepd`,
      );
    const { bavail, blocks, bsize } = await statfs(path);
    const reserve = Math.min(RESERVE.bytes, blocks * bsize * RESERVE.share);
    if (bavail * bsize - bytes < reserve)
      throw new FailedPreconditionError(
        `the manager's disk is too full for the image: ${formatSize(reserve)} must stay free for ${path}`,
      );
  }
}

interface WriterHooks {
  checkRoom(bytes: number): Promise<void>;
  keep(blob: Blob): Promise<void>;
  release(): Promise<void>;
}

/** A blob that is being written. Its methods throw FailedPreconditionError if there is no room. */
export class BlobWriter implements AsyncDisposable {
  size = 0;
  /** Set once the blob is durable. */
  digest: string | undefined;
  /** The path of the file until the blob is committed. */
  readonly path: string;
  readonly #file: FileHandle;
  readonly #hooks: WriterHooks;
  readonly #hash = createHash("sha256");
  readonly #progress = new Wakeup();
  #syncedSize = 0;
  #isClosed = false;

  constructor(path: string, file: FileHandle, hooks: WriterHooks) {
    this.path = path;
    this.#file = file;
    this.#hooks = hooks;
  }

  async append(content: AsyncIterable<Buffer> | Iterable<Buffer>): Promise<void> {
    let batch: Buffer[] = [];
    let bytes = 0;
    for await (const chunk of content) {
      batch.push(chunk);
      bytes += chunk.length;
      if (bytes < BATCH_BYTES) continue;
      await this.#write(Buffer.concat(batch));
      batch = [];
      bytes = 0;
    }
    if (bytes > 0) await this.#write(Buffer.concat(batch));
  }

  /** Resolves once the blob is durable. @throws InvalidArgumentError it has another digest */
  async commit(digest: string): Promise<Blob> {
    const actual = `sha256:${this.#hash.digest("hex")}`;
    if (actual !== digest)
      throw new InvalidArgumentError(`the content has the digest ${actual}, and not ${digest}`);
    const blob = { digest, size: this.size };
    try {
      await this.#file.datasync();
      await this.#hooks.keep(blob);
    } catch (error) {
      throw storageError(error);
    }
    this.digest = digest;
    return blob;
  }

  /** Waits until the file has that size. @returns false if it never will */
  async reaches(bytes: number): Promise<boolean> {
    while (this.size < bytes && !this.#isClosed) await this.#progress.wait();
    return this.size >= bytes;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    this.#progress.wake();
    await this.#file.close();
    await this.#hooks.release();
  }

  async #write(bytes: Buffer): Promise<void> {
    await this.#hooks.checkRoom(bytes.length);
    try {
      const written = this.#file.writeFile(bytes);
      this.#hash.update(bytes);
      await written;
      this.size += bytes.length;
      this.#progress.wake();
      if (this.size - this.#syncedSize < SYNC_BYTES) return;
      this.#syncedSize = this.size;
      await this.#file.datasync();
    } catch (error) {
      throw storageError(error);
    }
  }
}

function storageError(cause: unknown): FailedPreconditionError {
  const { message } = cause as Error;
  return new FailedPreconditionError(`the manager cannot store the image: ${message}`, { cause });
}

function formatSize(bytes: number): string {
  const { size, unit } = inLargestUnit(bytes);
  return `${Number(size.toFixed(1))} ${unit}`;
}
