/** The files in a router's folder through which its health outlasts `skepd`. */
import { readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { SECOND_MS } from "../../shared/core/time.js";
import { replaceFile } from "../../shared/durable-file.js";
import { UNHEALTHY_UNTIL } from "./core/caddy-health.js";

const DRAIN_DELAY = "drain-delay";

export class HealthFiles {
  readonly #folder: string;
  readonly #marker: string;

  /** @param mounted the part of `folder` that is in the container */
  constructor(folder: string, mounted: string) {
    this.#folder = folder;
    this.#marker = join(mounted, UNHEALTHY_UNTIL);
  }

  /** The file is written outside of the container, which could put a link in its place. */
  async markUnhealthy(untilWallMs: number): Promise<void> {
    const draft = join(this.#folder, UNHEALTHY_UNTIL);
    await writeFile(draft, String(Math.ceil(untilWallMs / SECOND_MS)));
    await rename(draft, this.#marker);
  }

  async markHealthy(): Promise<void> {
    await rm(this.#marker, { force: true });
  }

  async saveDrainDelay(delayMs: number): Promise<void> {
    await replaceFile(join(this.#folder, DRAIN_DELAY), String(delayMs), "soon");
  }

  /** @returns undefined for a router that has not served yet */
  async drainDelayMs(): Promise<number | undefined> {
    return await readFile(join(this.#folder, DRAIN_DELAY), "utf8").then(Number, () => undefined);
  }
}
