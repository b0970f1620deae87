/**
 * Gives the cluster the images that this host has kept from its last time as a manager. Their
 * folder stays until the state lists all of them, because a manager deletes the blobs that no
 * listed image needs.
 */
import { rm } from "node:fs/promises";

import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { Blob } from "../../../shared/model/stored-image.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { StoreReader } from "../../store/store-access.js";
import { digestsIn, linkBlobs } from "./blob-files.js";
import type { BlobFolder } from "./blob-folder.js";
import { parseManifest } from "./core/manifest.js";
import { DOCUMENT_BYTES_MAX, type ImageContent } from "./image-content.js";
import type { ImageRecords } from "./image-records.js";

/** An operator may have pushed the image, so its name is not an administrator's. */
const PUSHER = { user: "skepd", role: "operator", address: "", agent: "" };

export interface KeptImagesOptions {
  readonly keptImagesDir: string;
  readonly nodeId: NodeId;
  readonly store: StoreReader;
  readonly catchUp: () => Promise<void>;
  readonly folder: BlobFolder;
  readonly content: ImageContent;
  readonly records: ImageRecords;
  readonly logger: Logger;
}

export class KeptImages {
  readonly #options: KeptImagesOptions;
  #digests: readonly string[] = [];

  constructor(options: KeptImagesOptions) {
    this.#options = options;
  }

  /** Call it before the manager's folder is loaded. */
  async linkInto(folder: string): Promise<void> {
    const from = this.#options.keptImagesDir;
    this.#digests = await digestsIn(from);
    await linkBlobs(this.#digests, { from, to: folder });
  }

  /**
   * Adds the kept images that the state does not list. A restored state lacks the images that were
   * pushed after its backup.
   * @throws ClusterError
   */
  async listUnknown(): Promise<void> {
    if (this.#digests.length === 0) return;
    const { catchUp, content, keptImagesDir, logger, nodeId, records } = this.#options;
    await catchUp();
    for (const root of await this.#unknownRoots()) {
      const { digest } = root;
      const image = await unlessInvalid(content.collect(root));
      if (image === undefined) continue; // this host had only a part of it
      const name = `kept:${digest.slice("sha256:".length).slice(0, 12)}`;
      await records.record({ ...image, digest, name, holders: [nodeId], by: PUSHER });
      logger.warn({ digest, name }, "listed an image that only this host had");
    }
    await rm(keptImagesDir, { recursive: true, force: true });
    this.#digests = [];
  }

  /** The manifests that belong to no listed image, and to no index. */
  async #unknownRoots(): Promise<readonly Blob[]> {
    const { content, folder, store } = this.#options;
    const listed = store.committed.images().flatMap(({ blobs }) => blobs);
    const parts = new Set(listed.map(({ digest }) => digest));
    const manifests: Blob[] = [];
    for (const digest of this.#digests) {
      const size = folder.sizeOf(digest);
      if (parts.has(digest) || size === undefined || size > DOCUMENT_BYTES_MAX) continue;
      const reading = content.readDocument(digest).then(String).then(parseManifest);
      const manifest = await unlessInvalid(reading);
      if (manifest !== undefined) manifests.push({ digest, size });
      for (const child of manifest?.children ?? []) parts.add(child.digest);
    }
    return manifests.filter(({ digest }) => !parts.has(digest));
  }
}

async function unlessInvalid<T>(reading: Promise<T>): Promise<T | undefined> {
  try {
    return await reading;
  } catch (error) {
    if (error instanceof InvalidArgumentError) return undefined;
    throw error;
  }
}
