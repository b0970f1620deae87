/**
 * The last network state that the managers sent, on disk: after a restart the host's networks are
 * checked without a manager.
 */
import { rm } from "node:fs/promises";
import { join } from "node:path";

import { readReplaceableJson, replaceFile } from "../../shared/durable-file.js";
import type { NodeNetworks } from "../../shared/model/node-networks.js";
import type { Logger } from "../../shared/ports/logger.js";

export class NetworkStateFile {
  readonly #path: string;
  /** The name in release 0.1.0. */
  readonly #formerPath: string;
  readonly #logger: Logger;
  #isMigrated = false;

  constructor(folder: string, logger: Logger) {
    this.#path = join(folder, "networks.json");
    this.#formerPath = join(folder, "told.json");
    this.#logger = logger;
  }

  async read(): Promise<NodeNetworks | undefined> {
    return (
      (await readReplaceableJson(this.#path, this.#logger)) ??
      (await readReplaceableJson(this.#formerPath, this.#logger))
    );
  }

  /** @param state without the keys of encrypted networks, which must not reach the disk */
  async write(state: Omit<NodeNetworks, "keys">): Promise<void> {
    // A power failure must not bring back the clear text of a network that has been encrypted.
    const isSwitching = state.networks.some(({ switchStep }) => switchStep !== undefined);
    await replaceFile(this.#path, JSON.stringify(state), isSwitching ? "durable" : "soon");
    if (!this.#isMigrated) await rm(this.#formerPath, { force: true });
    this.#isMigrated = true;
  }
}
