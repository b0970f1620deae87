/**
 * Makes the files of this manager match the list of images: copies what it lacks, reports what it
 * has, and removes what no image needs.
 */
import { Wakeup } from "../../../shared/async/wakeup.js";
import { MINUTE_MS, SECOND_MS } from "../../../shared/core/time.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { StoredImage } from "../../../shared/model/stored-image.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { StoreReader, StoreWatcher } from "../../store/store-access.js";
import type { BlobFolder } from "./blob-folder.js";
import { expiredImages, GRACE_MS } from "./core/image-use.js";
import type { ImageRecords } from "./image-records.js";
import type { KeptImages } from "./kept-images.js";
import type { Replicator } from "./replicator.js";
import type { Uploads } from "./uploads.js";

const PERIOD_MS = MINUTE_MS;
const RETRY_FIRST_MS = SECOND_MS;

export interface ImageKeeperOptions {
  readonly nodeId: NodeId;
  readonly store: StoreReader & StoreWatcher;
  readonly catchUp: () => Promise<void>;
  readonly leads: () => boolean;
  readonly folder: BlobFolder;
  readonly uploads: Uploads;
  readonly replicator: Replicator;
  readonly records: ImageRecords;
  readonly kept: KeptImages;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class ImageKeeper {
  readonly #options: ImageKeeperOptions;
  readonly #wakeup = new Wakeup();
  #wakes = 0;

  constructor(options: ImageKeeperOptions) {
    this.#options = options;
  }

  wake(): void {
    this.#wakes++;
    this.#wakeup.wake();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, folder, logger, store } = this.#options;
    for (const { blobs } of store.committed.images()) folder.settle(blobs);
    const watch = store.watch(({ events }) => {
      for (const event of events) {
        if (event.type !== "image") continue;
        if (event.before === undefined) folder.settle(event.after?.blobs ?? []);
        this.wake();
      }
    });
    let retryMs = RETRY_FIRST_MS;
    let lastReason = "";
    const isAborted = (): boolean => signal.aborted;
    while (!isAborted()) {
      const wakes = this.#wakes;
      const [error] = await this.#round(signal);
      if (isAborted()) break;
      const reason = (error as Error | undefined)?.message ?? "";
      if (reason !== lastReason && reason !== "")
        logger.warn({ error }, "this manager's images are not up to date; retrying");
      lastReason = reason;
      if (this.#wakes === wakes)
        await this.#wakeup.waitAtMost(clock, reason === "" ? PERIOD_MS : retryMs, signal);
      retryMs = reason === "" ? RETRY_FIRST_MS : Math.min(2 * retryMs, PERIOD_MS);
    }
    watch.close();
  }

  /** An image that cannot be copied does not hold up the others. @returns the errors */
  async #round(signal: AbortSignal): Promise<unknown[]> {
    const errors: unknown[] = [];
    const note = (error: unknown): void => void errors.push(error);
    await this.#clean().catch(note);
    const { folder, nodeId, records, store } = this.#options;
    const images = store.committed.images();
    // Missing copies are reported first, because a demotion relies on the list of holders.
    for (const { blobs, holders, id } of images)
      if (holders.includes(nodeId) && !blobs.every((blob) => folder.has(blob)))
        await records.report(id, "lacking").catch(note);
    for (const image of images.toSorted((a, b) => b.createdAtMs - a.createdAtMs))
      if (!signal.aborted) await this.#complete(image).catch(note);
    return errors;
  }

  async #complete({ blobs, holders, id }: StoredImage): Promise<void> {
    const { folder, nodeId, records, replicator } = this.#options;
    const lacking = blobs.filter((blob) => !folder.has(blob));
    if (lacking.length === 0 && holders.includes(nodeId)) return;
    for (const blob of lacking) {
      // A file of another size is damaged.
      if (!folder.has(blob) && folder.sizeOf(blob.digest) !== undefined)
        await folder.remove(blob.digest);
      await replicator.fetch(blob.digest, holders);
    }
    folder.settle(lacking);
    await records.report(id, "held");
  }

  async #clean(): Promise<void> {
    const { catchUp, clock, folder, leads, records, store, uploads } = this.#options;
    await uploads.cancelIdle();
    await this.#options.kept.listUnknown();
    if (leads() && expiredImages(store.committed, clock.wallMs()).length > 0)
      await records.removeExpired();
    if (this.#unneeded().length > 0) {
      // An outdated list must not cost the last copy of an image.
      await catchUp();
      await Promise.all(this.#unneeded().map((digest) => folder.remove(digest)));
    }
  }

  #unneeded(): string[] {
    const { folder, store } = this.#options;
    const candidates = new Set(folder.unclaimedFor(GRACE_MS));
    if (candidates.size === 0) return [];
    for (const { blobs } of store.committed.images())
      for (const { digest } of blobs) candidates.delete(digest);
    return [...candidates];
  }
}
