/** Reads the blobs of this manager, and follows a manifest to all the content of its image. */
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { buffer } from "node:stream/consumers";

import { MIB } from "../../../shared/core/bytes.js";
import {
  InvalidArgumentError,
  NotFoundError,
  TooLargeError,
  UnavailableError,
} from "../../../shared/errors/cluster-error.js";
import type { Blob, StoredImage } from "../../../shared/model/stored-image.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { BlobFolder } from "./blob-folder.js";
import type { ByteRange } from "./core/byte-range.js";
import { type Manifest, parseManifest, platformOf } from "./core/manifest.js";
import type { Replicator } from "./replicator.js";

/**
 * The limit that the Distribution Specification recommends for manifests. It holds for
 * configurations too.
 */
export const DOCUMENT_BYTES_MAX = 4 * MIB;
/** An image has at most 127 layers for each platform. */
const BLOBS_MAX = 1_000;

export interface ImageContentOptions {
  readonly folder: BlobFolder;
  readonly replicator: Pick<Replicator, "fetch">;
  /** A damaged blob was removed, and has to be copied again. */
  readonly onDamage: () => void;
  readonly logger: Logger;
}

export class ImageContent {
  readonly #options: ImageContentOptions;

  constructor(options: ImageContentOptions) {
    this.#options = options;
  }

  /**
   * A blob that is read as a whole is verified, and its last chunk is only given if it is intact.
   * @throws UnavailableError
   */
  async *read(digest: string, part?: ByteRange): AsyncIterable<Buffer> {
    const { folder, logger, onDamage } = this.#options;
    const hash = createHash("sha256");
    let last: Buffer | undefined;
    let error: unknown;
    try {
      const file = createReadStream(folder.pathOf(digest), { ...part, highWaterMark: MIB / 2 });
      for await (const chunk of file as AsyncIterable<Buffer>) {
        if (last !== undefined) yield last;
        last = chunk;
        hash.update(chunk);
      }
    } catch (cause) {
      if (!["ENOENT", "EIO"].includes((cause as NodeJS.ErrnoException).code ?? "")) throw cause;
      error = cause;
    }
    if (error === undefined && (part !== undefined || digest.endsWith(hash.digest("hex")))) {
      if (last !== undefined) yield last;
      return;
    }
    logger.warn({ digest, error }, "a blob of an image is damaged, and is copied again");
    await folder.remove(digest);
    onDamage();
    throw new UnavailableError(`this manager's copy of ${digest} was damaged`);
  }

  /** @throws NotFoundError, TooLargeError, UnavailableError */
  async readDocument(digest: string): Promise<Buffer> {
    const bytes = this.#options.folder.sizeOf(digest);
    if (bytes === undefined) throw new NotFoundError("image", digest);
    if (bytes > DOCUMENT_BYTES_MAX)
      throw new TooLargeError(digest, { bytes, limitBytes: DOCUMENT_BYTES_MAX });
    return await buffer(this.read(digest));
  }

  /**
   * Yields the given manifests, and the manifests that the indexes among them list, each once.
   * @throws ClusterError
   */
  async *manifestsOf(roots: readonly string[]): AsyncIterable<Manifest & Blob> {
    const { folder, replicator } = this.#options;
    const digests = new Set(roots);
    for (const digest of digests) {
      if (folder.sizeOf(digest) === undefined) await replicator.fetch(digest);
      const bytes = await this.readDocument(digest);
      const manifest = parseManifest(String(bytes));
      for (const child of manifest.children) digests.add(child.digest);
      yield { ...manifest, digest, size: bytes.length };
    }
  }

  /**
   * Makes sure that this manager has everything to which a manifest refers.
   * @throws InvalidArgumentError, TooLargeError
   */
  async collect(root: Blob): Promise<Pick<StoredImage, "blobs" | "platforms">> {
    const blobs = new Map<string, Blob>();
    const configs = new Set<string>();
    const platforms = new Set<string>();
    const add = async (blob: Blob): Promise<void> => {
      if (blobs.set(blob.digest, blob).size > BLOBS_MAX)
        throw new InvalidArgumentError(`the image has more than ${BLOBS_MAX} blobs, the limit`);
      await this.#require(blob);
    };
    // An index appends its manifests during the loop.
    const manifests = new Map([[root.digest, root]]);
    for (const manifest of manifests.values()) {
      await add(manifest);
      const text = String(await this.readDocument(manifest.digest));
      const { children, config, layers } = parseManifest(text);
      for (const child of children) manifests.set(child.digest, child);
      if (config === undefined) continue;
      for (const blob of [config, ...layers]) await add(blob);
      configs.add(config.digest);
    }
    // Many small manifests may name one large configuration.
    for (const digest of configs) {
      const platform = platformOf(String(await this.readDocument(digest)));
      if (platform !== undefined) platforms.add(platform);
    }
    return { blobs: [...blobs.values()], platforms: [...platforms].sort() };
  }

  /** The client may have sent the blob to another manager. */
  async #require(blob: Blob): Promise<void> {
    const { folder, replicator } = this.#options;
    const cause = await replicator.fetch(blob.digest).catch((error: unknown) => error);
    if (folder.has(blob)) return;
    throw new InvalidArgumentError(
      `the manifest names the blob ${blob.digest} of ${blob.size} bytes, which was not pushed`,
      { cause },
    );
  }
}
