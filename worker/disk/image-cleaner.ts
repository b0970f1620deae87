/**
 * Removes the unused images that Skep has pulled or built: the surplus after each pull or build, and
 * all of them from a disk that fills up. The engine refuses to remove an image that has containers, so
 * a task that is created meanwhile is safe.
 */
import { pause } from "../../shared/async/signals.js";
import { dockerodeOf } from "../../shared/engine/dockerode-modem.js";
import { type EngineClient, EngineResponseError } from "../../shared/engine/engine-client.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { BuiltImages } from "./built-images.js";
import {
  type CleaningScope,
  isOwnImage,
  type LocalImage,
  namesOf,
  removableImages,
  shortId,
} from "./core/removable-images.js";
import type { DiskCleaner } from "./disk-monitor.js";
import type { PulledImages } from "./pulled-images.js";

export interface ImageCleanerOptions {
  readonly client: EngineClient;
  readonly folders: () => readonly string[];
  readonly pulled: PulledImages;
  readonly built: BuiltImages;
  /** Whether a container with these labels is a task of this node. */
  readonly isTask: (labels: Readonly<Record<string, string>>) => boolean;
  /** Asks the managers which of these images services name. */
  readonly findNamed: (images: readonly string[]) => Promise<readonly string[]>;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface LocalContainer {
  readonly Id: string;
  readonly ImageID: string;
  readonly State: string;
  readonly Labels?: Readonly<Record<string, string>> | null;
}

interface Removal {
  readonly image: LocalImage;
  readonly isBuilt: boolean;
  readonly endedTasks: readonly LocalContainer[];
}

const ENDED = ["exited", "dead"];
const NOT_FOUND = 404;
/** The time between two rounds. The pulls and builds of one deployment usually share one round. */
const PERIOD_MS = 30_000;

export class ImageCleaner implements DiskCleaner {
  readonly #options: ImageCleanerOptions;

  constructor(options: ImageCleanerOptions) {
    this.#options = options;
  }

  folders(): readonly string[] {
    return this.#options.folders();
  }

  /**
   * Removes one image after the other until `isEnough`, with the containers of its ended tasks.
   * @throws ClusterError the engine or the managers do not answer: nothing more is removed
   */
  clean(isEnough: () => Promise<boolean>, signal: AbortSignal): Promise<number> {
    return this.#removeImages("all", isEnough, signal);
  }

  /** Keeps the bounds until `signal` aborts. It calls the engine only after a pull or a build. */
  async run(signal: AbortSignal): Promise<void> {
    const { built, clock, logger, pulled } = this.#options;
    let handled = 0;
    while (!signal.aborted) {
      const changes = pulled.additions + built.endedBuilds;
      try {
        if (changes !== handled)
          await this.#removeImages("surplus", () => Promise.resolve(false), signal);
        handled = changes;
      } catch (error) {
        if (error === signal.reason) return;
        const level = error instanceof ClusterError ? "debug" : "warn";
        logger[level]({ error }, "cannot remove unused images");
      }
      await pause(clock, PERIOD_MS, signal);
    }
  }

  async #removeImages(
    scope: CleaningScope,
    isEnough: () => Promise<boolean>,
    signal: AbortSignal,
  ): Promise<number> {
    const { built, logger, pulled } = this.#options;
    const { endedBuilds } = built;
    let removed = 0;
    for (const removal of await this.#plan(scope, signal)) {
      // A build that had not ended before the plan may use any step of the cache.
      if (removal.isBuilt && built.begunBuilds !== endedBuilds) continue;
      if (!(await this.#remove(removal, signal))) continue;
      const names = namesOf(removal.image);
      await pulled.removed(names);
      removed++;
      logger.info({ image: names[0] ?? shortId(removal.image), scope }, "removed unused image");
      if (await isEnough()) break;
    }
    return removed;
  }

  async #plan(scope: CleaningScope, signal: AbortSignal): Promise<Removal[]> {
    const { built, client, clock, findNamed, isTask, pulled } = this.#options;
    const images = await this.#listImages(signal);
    const records = { pulled: await pulled.times, built: await built.images };
    const own = images.filter((image) => isOwnImage(image, records));
    if (own.length === 0) return [];
    const containers = await dockerodeOf(client, signal).listContainers({ all: true });
    const isRemovable = ({ Labels, State }: LocalContainer): boolean =>
      scope === "all" && ENDED.includes(State) && isTask(Labels ?? {});
    const staying = containers.filter((container) => !isRemovable(container));
    const inUse = new Set(staying.map(({ ImageID }) => ImageID));
    const named = new Set(await findNamed(own.flatMap(namesOf)));
    for (const image of own)
      if (namesOf(image).some((name) => named.has(name))) inUse.add(image.Id);
    const input = { ...records, inUse, scope, nowMs: clock.wallMs() };
    return removableImages(images, input).map((image) => ({
      image,
      isBuilt: records.built.has(shortId(image)),
      endedTasks: containers.filter(({ ImageID }) => ImageID === image.Id),
    }));
  }

  /** Lists the engine's images, and drops the records of images that are gone. */
  async #listImages(signal: AbortSignal): Promise<readonly LocalImage[]> {
    const { built, client, pulled } = this.#options;
    // An image that is recorded later may be missing from the list.
    const names = [...(await pulled.times).keys()];
    const ids = [...(await built.images).keys()];
    const images = await dockerodeOf(client, signal).listImages({ all: true });
    const present = new Set([...images.flatMap(namesOf), ...images.map(shortId)]);
    await pulled.removed(names.filter((name) => !present.has(name)));
    await built.removed(ids.filter((id) => !present.has(id)));
    return images;
  }

  /** @returns false if the engine refused: a container has begun to use the image */
  async #remove({ endedTasks, image, isBuilt }: Removal, signal: AbortSignal): Promise<boolean> {
    const docker = dockerodeOf(this.#options.client, signal);
    for (const { Id } of endedTasks)
      if (!(await succeeds(docker.getContainer(Id).remove()))) return false;
    const references = isBuilt ? [...namesOf(image), image.Id] : namesOf(image);
    // The parent of a built image may be the user's.
    const options = isBuilt ? { noprune: true } : {};
    for (const reference of references)
      if (!(await succeeds(docker.getImage(reference).remove(options)))) return false;
    return true;
  }
}

async function succeeds(removal: Promise<unknown>): Promise<boolean> {
  try {
    await removal;
    return true;
  } catch (cause) {
    if (!(cause instanceof EngineResponseError)) throw cause;
    // An image and its digests go with the last tag.
    return cause.httpStatus === NOT_FOUND;
  }
}
