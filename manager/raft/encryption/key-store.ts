/**
 * The keys of this manager, in a file of their own (`shared/encryption/encryption-key.ts`). It is
 * created with the first encrypted file; until then, nothing on this disk needs a key. With autolock
 * the file is locked with the unlock key, and so is all that the keys encrypt.
 */
import {
  createKey,
  decodeKeyFile,
  encodeKeyFile,
  type EncryptionKey,
} from "../../../shared/encryption/encryption-key.js";
import {
  isLockedWith,
  lockKeyFile,
  unlockKeyFile,
} from "../../../shared/encryption/locked-key-file.js";
import { assert } from "../../../shared/errors/assert.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import type { Random } from "../../../shared/ports/random.js";
import { type Disk, isDiskFull } from "../disk.js";
import { StorageFailedError } from "../files/log-errors.js";

export interface KeyStoreOptions {
  readonly disk: Disk;
  /** Folder for all data of this member. */
  readonly dir: string;
  readonly random: Random;
  /** Opens a locked key file, and locks a new one. Absent without autolock. */
  readonly unlockKey?: string | undefined;
}

export const KEY_FILE = "encryption-keys.json";
const UNFINISHED = `${KEY_FILE}.tmp`;

export class KeyStore {
  readonly #options: KeyStoreOptions;
  #unlockKey: string | undefined;
  /** The last change of the file, or its first use: the next one waits for it. */
  #current: Promise<EncryptionKey> | undefined;

  constructor(options: KeyStoreOptions) {
    this.#options = options;
    this.#unlockKey = options.unlockKey;
  }

  get path(): string {
    return `${this.#options.dir}/${KEY_FILE}`;
  }

  /**
   * The key for new files, durable once resolved: data would be lost with its key. A failure is
   * final, except for a full disk. A damaged key file is never replaced.
   */
  current(): Promise<EncryptionKey> {
    return this.#current ?? this.#change(() => this.#prepare());
  }

  /** @returns undefined if the key file is missing or damaged, or has only other keys. */
  async find(id: string): Promise<EncryptionKey | undefined> {
    await this.#current?.catch(() => undefined); // the file and its lock change together
    try {
      return (await this.#read()).find((key) => key.id === id);
    } catch (error) {
      if (error instanceof FailedPreconditionError) return undefined;
      throw error;
    }
  }

  /** @param unlockKey undefined: whether the file is not locked, or does not exist. */
  async isLockedWith(unlockKey: string | undefined): Promise<boolean> {
    const text = await this.#readText();
    return text === undefined ? unlockKey === undefined : isLockedWith(text, unlockKey);
  }

  /**
   * Locks the file, or unlocks it for good. With another lock comes a new key for new files, because
   * the earlier ones can be read from older copies of this file.
   */
  async setUnlockKey(unlockKey: string | undefined): Promise<void> {
    await this.#change(async () => {
      const earlier = await this.#read();
      const keys =
        unlockKey === undefined ? earlier : [...earlier, createKey(this.#options.random)];
      return await this.#write(keys, unlockKey);
    });
  }

  /** Removes all keys but the newest one: no file may need them any more. */
  async forgetEarlier(): Promise<void> {
    await this.#change(async () => {
      const keys = await this.#read();
      const [newest = await this.#prepare()] = keys.slice(-1);
      return keys.length > 1 ? await this.#write([newest], this.#unlockKey) : newest;
    });
  }

  #change(step: () => Promise<EncryptionKey>): Promise<EncryptionKey> {
    const before = this.#current;
    const changed = (async () => {
      await before?.catch((error: unknown) => {
        if (!isDiskFull(error)) throw error;
      });
      return await step();
    })().catch((error: unknown) => {
      if (isDiskFull(error) && this.#current === changed) this.#current = undefined;
      throw error;
    });
    this.#current = changed;
    return changed;
  }

  async #prepare(): Promise<EncryptionKey> {
    const newest = (await this.#read()).at(-1);
    if (newest === undefined) {
      return await this.#write([createKey(this.#options.random)], this.#unlockKey);
    }
    // A killed process may have left a name that is not durable.
    await this.#syncFolder();
    return newest;
  }

  async #read(): Promise<readonly EncryptionKey[]> {
    const text = await this.#readText();
    if (text === undefined) return [];
    const { random } = this.#options;
    const lock = { random, unlockKey: this.#unlockKey };
    return decodeKeyFile(this.path, unlockKeyFile(this.path, text, lock));
  }

  async #readText(): Promise<string | undefined> {
    const { disk, dir } = this.#options;
    if (!(await disk.list(dir)).includes(KEY_FILE)) return undefined;
    const file = await disk.open(this.path, "existing");
    try {
      return new TextDecoder().decode(await file.read(0, await file.size()));
    } finally {
      await file.close();
    }
  }

  /** @returns the newest key, once the file is durable. */
  async #write(
    keys: readonly EncryptionKey[],
    unlockKey: string | undefined,
  ): Promise<EncryptionKey> {
    const newest = keys.at(-1);
    assert(newest !== undefined, "a key file has a key");
    const { disk, dir, random } = this.#options;
    const text = encodeKeyFile(keys);
    const stored = unlockKey === undefined ? text : lockKeyFile(text, unlockKey, random);
    const unfinished = `${dir}/${UNFINISHED}`;
    const file = await disk.open(unfinished, "create");
    try {
      await file.write(0, new TextEncoder().encode(stored));
      await file.sync().catch((cause: unknown) => {
        throw new StorageFailedError(`sync ${unfinished}`, cause);
      });
    } finally {
      await file.close();
    }
    await disk.rename(unfinished, this.path);
    this.#unlockKey = unlockKey;
    await this.#syncFolder();
    return newest;
  }

  async #syncFolder(): Promise<void> {
    const { disk, dir } = this.#options;
    await disk.syncFolder(dir).catch((cause: unknown) => {
      throw new StorageFailedError(`sync the directory ${dir}`, cause);
    });
  }
}
