/**
 * Removes images that nobody uses from a disk that fills up, with the containers of ended tasks, which
 * are only kept for their logs. The engine refuses to remove an image that has containers, so a task
 * that is created meanwhile is safe.
 */
import { dockerodeOf } from "../../shared/engine/dockerode-modem.js";
import { type EngineClient, EngineResponseError } from "../../shared/engine/engine-client.js";
import type { Logger } from "../../shared/ports/logger.js";
import { type LocalImage, namesOf, removableImages } from "./core/removable-images.js";
import type { PulledImages } from "./pulled-images.js";

export interface ImageCleanerOptions {
  readonly client: EngineClient;
  readonly folders: () => readonly string[];
  readonly pulled: PulledImages;
  /** Whether a container with these labels is a task of this node. */
  readonly isTask: (labels: Readonly<Record<string, string>>) => boolean;
  /** Asks the managers which of these images services name. */
  readonly findNamed: (images: readonly string[]) => Promise<readonly string[]>;
  readonly logger: Logger;
}

interface LocalContainer {
  readonly Id: string;
  readonly ImageID: string;
  readonly State: string;
  readonly Labels?: Readonly<Record<string, string>> | null;
}

interface Candidates {
  /** The one that was used longest ago first. */
  readonly images: readonly LocalImage[];
  readonly endedTasks: readonly LocalContainer[];
}

const ENDED = ["exited", "dead"];
const NOT_FOUND = 404;

export class ImageCleaner {
  readonly #options: ImageCleanerOptions;

  constructor(options: ImageCleanerOptions) {
    this.#options = options;
  }

  folders(): readonly string[] {
    return this.#options.folders();
  }

  /**
   * Removes one image after the other until `isEnough`.
   * @returns the number of removed images
   * @throws ClusterError the engine or the managers do not answer: nothing more is removed
   */
  async clean(isEnough: () => Promise<boolean>, signal: AbortSignal): Promise<number> {
    const { findNamed, logger } = this.#options;
    const { images, endedTasks } = await this.#candidates(signal);
    if (images.length === 0) return 0;
    const named = new Set(await findNamed(images.flatMap(namesOf)));
    let removed = 0;
    for (const image of images) {
      const names = namesOf(image);
      if (names.some((name) => named.has(name))) continue;
      const containers = endedTasks.filter(({ ImageID }) => ImageID === image.Id);
      const docker = dockerodeOf(this.#options.client, signal);
      const removable = [
        ...containers.map(({ Id }) => docker.getContainer(Id)),
        ...names.map((name) => docker.getImage(name)),
      ];
      if (!(await this.#remove(removable))) continue;
      await this.#options.pulled.removed(names);
      removed++;
      logger.info({ image: names[0] }, "removed unused image, because the disk is filling up");
      if (await isEnough()) break;
    }
    return removed;
  }

  async #candidates(signal: AbortSignal): Promise<Candidates> {
    const { client, isTask, pulled } = this.#options;
    const docker = dockerodeOf(client, signal);
    const [images, containers, times] = await Promise.all([
      docker.listImages(),
      docker.listContainers({ all: true }),
      pulled.times,
    ]);
    const isEndedTask = ({ Labels, State }: LocalContainer): boolean =>
      ENDED.includes(State) && isTask(Labels ?? {});
    const others = containers.filter((container) => !isEndedTask(container));
    const inUse = new Set(others.map(({ ImageID }) => ImageID));
    return {
      images: removableImages(images, { pulled: times, inUse }),
      endedTasks: containers.filter(isEndedTask),
    };
  }

  /** @returns false if the engine refused: a container uses the image since */
  async #remove(objects: readonly { remove(): Promise<unknown> }[]): Promise<boolean> {
    for (const object of objects) {
      try {
        await object.remove();
      } catch (cause) {
        if (!(cause instanceof EngineResponseError)) throw cause;
        // Digests go with the last tag of their repository.
        if (cause.httpStatus !== NOT_FOUND) return false;
      }
    }
    return true;
  }
}
