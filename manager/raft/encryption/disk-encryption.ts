/**
 * Encryption of the log and the snapshots of this member. It begins with the first content that
 * needs it, or with autolock, and from then on every new file is encrypted. Earlier files stay
 * readable for earlier releases; autolock replaces them (`lockable-files.ts`).
 *
 * An encrypted file has this after its header:
 *
 * ```
 *  0  24 bytes  reference to the key (`shared/encryption/encrypted-file.ts`)
 * 24  u32       CRC-32C of the reference
 * ```
 */
import {
  createEncryptedFile,
  KEY_REFERENCE_BYTES,
  keyIdOf,
  openEncryptedFile,
} from "../../../shared/encryption/encrypted-file.js";
import type { FileCipher } from "../../../shared/ports/file-cipher.js";
import type { DiskFile } from "../disk.js";
import { crc32c } from "../files/core/crc32c.js";
import { DamagedLogError, MissingKeyError } from "../files/log-errors.js";
import { KeyStore, type KeyStoreOptions } from "./key-store.js";

/** Which content must not reach a disk unencrypted. Raft does not know what entries mean. */
export interface EncryptionPolicy {
  /** @param data of an entry. */
  readonly entry: (data: Uint8Array) => boolean;
  /** @param start the first chunk of a snapshot's state. */
  readonly snapshot: (start: Uint8Array) => boolean;
}

export const NO_ENCRYPTION: EncryptionPolicy = { entry: () => false, snapshot: () => false };

export interface DiskEncryptionOptions extends KeyStoreOptions {
  readonly policy: EncryptionPolicy;
}

/** Length of the reference to the key and its checksum. */
export const ENCRYPTION_HEADER_BYTES = KEY_REFERENCE_BYTES + 4;

export class DiskEncryption {
  readonly keys: KeyStore;
  readonly #options: DiskEncryptionOptions;
  readonly #keyIds = new WeakMap<FileCipher, string>();
  #required: boolean;

  constructor(options: DiskEncryptionOptions) {
    this.#options = options;
    this.keys = new KeyStore(options);
    this.#required = options.unlockKey !== undefined;
  }

  /** Whether new files are encrypted. */
  get required(): boolean {
    return this.#required;
  }

  /** Encrypts all new files from now on, whatever their content is. */
  require(): void {
    this.#required = true;
  }

  /**
   * Whether a file is encrypted with the newest key.
   * @param cipher undefined if it is not encrypted
   */
  async isCurrent(cipher: FileCipher | undefined): Promise<boolean> {
    return cipher !== undefined && this.#keyIds.get(cipher) === (await this.keys.current()).id;
  }

  /** Called before the entry is written. */
  checkEntry(data: Uint8Array): void {
    this.#required ||= this.#options.policy.entry(data);
  }

  /** Called before the snapshot is written. */
  checkSnapshot(start: Uint8Array): void {
    this.#required ||= this.#options.policy.snapshot(start);
  }

  /** @returns what begins a new file: its header, and the reference to its key. */
  async create(header: Uint8Array): Promise<{ start: Uint8Array; cipher: FileCipher }> {
    const key = await this.keys.current();
    const { reference, cipher } = createEncryptedFile(key, header, this.#options.random);
    this.#keyIds.set(cipher, key.id);
    const start = new Uint8Array(header.length + ENCRYPTION_HEADER_BYTES);
    start.set(header);
    start.set(reference, header.length);
    const checksum = crc32c(reference, 0, reference.length);
    new DataView(start.buffer).setUint32(start.length - 4, checksum, true);
    return { start, cipher };
  }

  /**
   * @param headerBytes length of the file's header.
   * @throws DamagedLogError, MissingKeyError
   */
  async open(path: string, file: DiskFile, headerBytes: number): Promise<FileCipher> {
    this.#required = true;
    const start = await file.read(0, headerBytes + ENCRYPTION_HEADER_BYTES);
    const reference = start.subarray(headerBytes, headerBytes + KEY_REFERENCE_BYTES);
    const stored = Buffer.from(start.subarray(headerBytes + KEY_REFERENCE_BYTES));
    if (stored.length < 4 || stored.readUInt32LE() !== crc32c(reference, 0, reference.length)) {
      const expected = "a reference to a key with the right checksum";
      throw new DamagedLogError({ file: path, offset: headerBytes, expected });
    }
    const id = keyIdOf(reference);
    const key = await this.keys.find(id);
    if (key === undefined) throw new MissingKeyError(path, { id, keyFile: this.keys.path });
    const header = start.subarray(0, headerBytes);
    const cipher = openEncryptedFile(key, { header, reference }, this.#options.random);
    this.#keyIds.set(cipher, id);
    return cipher;
  }
}
