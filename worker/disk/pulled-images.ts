/**
 * Remembers which images were pulled for tasks, and when they were last used. Only these may be
 * removed when the disk fills up. A lost record keeps the images.
 */
import { HOUR_MS } from "../../shared/core/time.js";
import { readReplaceableJson, replaceFile } from "../../shared/durable-file.js";
import { engineImageName } from "../../shared/model/image-name.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";

export interface PulledImagesOptions {
  readonly path: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

type Times = Map<string, number>;

/** Uses are written no more often: they only decide which image is the oldest. */
const USE_PRECISION_MS = HOUR_MS;

export class PulledImages {
  readonly #options: PulledImagesOptions;
  #times: Promise<Times> | undefined;
  #writing: Promise<void> = Promise.resolve();

  constructor(options: PulledImagesOptions) {
    this.#options = options;
  }

  /** When each image was last pulled or used (wall clock), by its name. */
  get times(): Promise<ReadonlyMap<string, number>> {
    return this.#load();
  }

  /** @param digests the engine's names for the pulled content */
  async pulled(image: string, digests: readonly string[]): Promise<void> {
    const times = await this.#load();
    const nowMs = this.#options.clock.wallMs();
    for (const name of [engineImageName(image), ...digests]) times.set(name, nowMs);
    await this.#save(times);
  }

  /** A container was created with the image. */
  async used(image: string): Promise<void> {
    const times = await this.#load();
    const name = engineImageName(image);
    const before = times.get(name);
    const nowMs = this.#options.clock.wallMs();
    if (before === undefined || nowMs - before < USE_PRECISION_MS) return;
    times.set(name, nowMs);
    await this.#save(times);
  }

  async removed(names: readonly string[]): Promise<void> {
    const times = await this.#load();
    for (const name of names) times.delete(name);
    await this.#save(times);
  }

  #load(): Promise<Times> {
    this.#times ??= this.#read();
    return this.#times;
  }

  async #read(): Promise<Times> {
    const { path, logger } = this.#options;
    const stored = await readReplaceableJson<Record<string, number>>(path, logger);
    return new Map(Object.entries(stored ?? {}));
  }

  /** Saving never fails: a full disk must not end the daemon that is to clean it. */
  #save(times: Times): Promise<void> {
    const { logger, path } = this.#options;
    this.#writing = this.#writing
      .then(() => replaceFile(path, JSON.stringify(Object.fromEntries(times)), "soon"))
      .catch((error: unknown) => logger.warn({ path, error }, "cannot record pulled images"));
    return this.#writing;
  }
}
