/**
 * Remembers which images Skep has pulled, and when they were last used, so that it removes no image
 * of the user's. If the record is lost, the images are never removed.
 */
import { HOUR_MS } from "../../shared/core/time.js";
import { listedImageName } from "../../shared/model/image-name.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import { StoredMap } from "./stored-map.js";

export interface PulledImagesOptions {
  readonly path: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** A use is stored at most this often, because it only decides which image is the oldest. */
const USE_PRECISION_MS = HOUR_MS;

export class PulledImages {
  readonly #clock: Clock;
  readonly #times: StoredMap<number>;
  #additions = 0;

  constructor({ clock, logger, path }: PulledImagesOptions) {
    this.#clock = clock;
    this.#times = new StoredMap(path, logger);
  }

  /** When each image was last pulled or used (wall clock), by its name. */
  get times(): Promise<ReadonlyMap<string, number>> {
    return this.#times.read();
  }

  /** Counts the pulls that have brought something new. */
  get additions(): number {
    return this.#additions;
  }

  /** @param digests the engine's names for the pulled content */
  async pulled(image: string, digests: readonly string[]): Promise<void> {
    const names = [listedImageName(image), ...digests];
    await this.#times.update((times) => {
      if (names.some((name) => !times.has(name))) this.#additions++;
      for (const name of names) times.set(name, this.#clock.wallMs());
    });
  }

  /** Records that a container was created with the image. */
  async used(image: string): Promise<void> {
    const name = listedImageName(image);
    const before = (await this.times).get(name);
    const nowMs = this.#clock.wallMs();
    if (before === undefined || nowMs - before < USE_PRECISION_MS) return;
    await this.#times.update((times) => times.set(name, nowMs));
  }

  async removed(names: readonly string[]): Promise<void> {
    await this.#times.delete(names);
  }
}
