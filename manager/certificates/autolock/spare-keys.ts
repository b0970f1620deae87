/**
 * Keeps a manager openable until a client has fetched its new unlock key. Without this, a crash
 * between the change of the key and its display would lock the administrator out.
 *
 * A file holds the new key, locked with the former one and named after it. When autolock is turned
 * on there is no former key, and the file is as readable as the disk was before.
 */
import { open, readdir, rm } from "node:fs/promises";
import { join } from "node:path";

import { readFileIfExists, replaceFile, syncFolder } from "../../../shared/durable-file.js";
import { lockKeyFile, unlockKeyFile } from "../../../shared/encryption/locked-key-file.js";
import { parseUnlockKey } from "../../../shared/encryption/unlock-key.js";
import type { Random } from "../../../shared/ports/random.js";

export class SpareKeys {
  readonly #parent: string;
  readonly #folder: string;
  readonly #random: Random;

  constructor(managerFolder: string, random: Random) {
    this.#parent = managerFolder;
    this.#folder = join(managerFolder, "spare-keys");
    this.#random = random;
  }

  /**
   * The file is durable once this resolves.
   * @param former undefined if the files were not locked
   */
  async add(former: string | undefined, next: string): Promise<void> {
    const text = former === undefined ? next : lockKeyFile(next, former, this.#random);
    await replaceFile(this.#pathOf(former), text, "durable");
  }

  /** The keys that followed this one, oldest first. */
  async after(unlockKey: string | undefined): Promise<string[]> {
    const path = this.#pathOf(unlockKey);
    const text = await readFileIfExists(path);
    // `remove` overwrites a file before it deletes it.
    if (text === undefined || text.includes("\0")) return [];
    const next = unlockKeyFile(path, text, { random: this.#random, unlockKey });
    return [next, ...(await this.after(next))];
  }

  /** Overwrites the files first, so that no key stays in a free block. */
  async remove(): Promise<void> {
    const names = await readdir(this.#folder).catch((error: unknown) => {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    });
    if (names === undefined) return;
    for (const name of names) {
      const file = await open(join(this.#folder, name), "r+");
      try {
        await file.write(Buffer.alloc((await file.stat()).size));
        await file.sync();
      } finally {
        await file.close();
      }
    }
    await rm(this.#folder, { recursive: true });
    await syncFolder(this.#parent);
  }

  #pathOf(unlockKey: string | undefined): string {
    return join(this.#folder, unlockKey === undefined ? "none" : parseUnlockKey(unlockKey).id);
  }
}
