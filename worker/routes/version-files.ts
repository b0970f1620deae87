/** Tells this host's Caddies which services have two versions, through a file for each in their folders. */
import { readdir, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { Limiter } from "../../shared/async/limiter.js";
import type { OverlayNetwork } from "../../shared/model/node-networks.js";
import type { Clock, Timer } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import { versionSplits } from "../network/dns/core/router-names.js";
import { MOUNTED } from "./caddy.js";
import { SPLIT_FILE_PREFIX, splitText } from "./core/caddy-versions.js";

interface VersionFilesOptions {
  readonly networks: () => readonly Pick<OverlayNetwork, "endpoints">[];
  readonly folders: () => readonly string[];
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The content of each file by its name. */
type Files = ReadonlyMap<string, string>;

const DRAFT = "versions-draft";
/** A file outlasts its update until DNS has the new state, and Caddy has asked again. */
const KEPT_MS = 5_000;
const NEVER = new AbortController().signal;

export class VersionFiles {
  readonly #options: VersionFilesOptions;
  readonly #changes = new Limiter(1);
  #removal: Timer | undefined;

  constructor(options: VersionFilesOptions) {
    this.#options = options;
  }

  /** Call it when the networks or the Caddies have changed. */
  async update(): Promise<void> {
    this.#removal?.cancel();
    if (this.#options.folders().length === 0) return;
    this.#removal = this.#options.clock.after(KEPT_MS, () => void this.#inEachFolder(removeOthers));
    await this.#inEachFolder(writeFiles);
  }

  /** This never fails, because a router without the files still serves, from both versions. */
  async #inEachFolder(change: (folder: string, files: Files) => Promise<void>): Promise<void> {
    const { folders, logger, networks } = this.#options;
    await this.#changes.run(async () => {
      const files = new Map<string, string>();
      for (const [serviceId, split] of versionSplits(networks()))
        files.set(SPLIT_FILE_PREFIX + serviceId, splitText(split));
      for (const folder of folders())
        await change(folder, files).catch((error: unknown) => {
          logger.warn({ error }, "cannot write the router's files of versions");
        });
    }, NEVER);
  }
}

/** A file is written outside of the container, which could put a link in its place. */
async function writeFiles(folder: string, files: Files): Promise<void> {
  for (const [name, text] of files) {
    await writeFile(join(folder, DRAFT), text);
    await rename(join(folder, DRAFT), join(folder, MOUNTED, name));
  }
}

async function removeOthers(folder: string, files: Files): Promise<void> {
  const mounted = join(folder, MOUNTED);
  for (const name of await readdir(mounted))
    if (name.startsWith(SPLIT_FILE_PREFIX) && !files.has(name)) await rm(join(mounted, name));
}
