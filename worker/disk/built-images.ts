/**
 * Remembers which images the builds of `--build-on` have created, so that Skep can bound them and
 * leave the user's own builds alone. If the record is lost, the images are never removed.
 */
import type { EngineProgress } from "../../shared/docker-api/engine-bodies.js";
import { listedImageName } from "../../shared/model/image-name.js";
import type { Clock } from "../../shared/ports/clock.js";
import { type BuildEvent, BuildOutput } from "./core/build-output.js";
import type { BuiltImage } from "./core/removable-images.js";
import type { PulledImages } from "./pulled-images.js";
import type { StoredMap } from "./stored-map.js";

export class BuiltImages {
  readonly #images: StoredMap<BuiltImage>;
  readonly #pulled: PulledImages;
  readonly #clock: Clock;
  #begunBuilds = 0;
  #endedBuilds = 0;

  constructor(images: StoredMap<BuiltImage>, pulled: PulledImages, clock: Clock) {
    this.#images = images;
    this.#pulled = pulled;
    this.#clock = clock;
  }

  /** The built images, by their short ids. */
  get images(): Promise<ReadonlyMap<string, BuiltImage>> {
    return this.#images.read();
  }

  get begunBuilds(): number {
    return this.#begunBuilds;
  }

  get endedBuilds(): number {
    return this.#endedBuilds;
  }

  /**
   * Follows one build to its end.
   * @param name the image's name; the build replaces the earlier builds of this name
   * @throws the error of `messages`
   */
  async record(name: string, messages: AsyncIterable<unknown> | Iterable<unknown>): Promise<void> {
    const output = new BuildOutput();
    const ids = new Set<string>();
    this.#begunBuilds++;
    try {
      for await (const message of messages) {
        const { status, stream } = message as EngineProgress;
        const event = output.read(stream ?? status ?? "");
        if (event === undefined) continue;
        if (event.kind !== "pulled") ids.add(event.id);
        await this.#apply(event);
      }
    } finally {
      // A failed build must not cost the cache of the last successful build.
      await this.#replaceBuild(`${name} (failed)`, output.hasSucceeded ? new Set() : ids);
      if (output.hasSucceeded) await this.#replaceBuild(name, ids);
      this.#endedBuilds++;
    }
  }

  async removed(ids: readonly string[]): Promise<void> {
    await this.#images.delete(ids);
  }

  async #apply(event: BuildEvent): Promise<void> {
    if (event.kind === "pulled") {
      const [name = ""] = event.image.split("@");
      return this.#pulled.pulled(event.image, [listedImageName(`${name}@${event.digest}`)]);
    }
    if (event.kind === "used") return;
    await this.#images.update((images) => {
      const known = images.get(event.id);
      if (event.kind === "created") images.set(event.id, known ?? { tags: [], builds: {} });
      if (event.kind === "tagged" && known !== undefined)
        images.set(event.id, { ...known, tags: [...new Set([...known.tags, event.tag])] });
    });
  }

  async #replaceBuild(build: string, ids: ReadonlySet<string>): Promise<void> {
    await this.#images.update((images) => {
      for (const [id, image] of images) {
        const builds = new Map(Object.entries(image.builds));
        if (ids.has(id)) builds.set(build, this.#clock.wallMs());
        else builds.delete(build);
        images.set(id, { ...image, builds: Object.fromEntries(builds) });
      }
    });
  }
}
