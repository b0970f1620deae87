/**
 * Encryption of files with AES-256-GCM. Each file has a key of its own, derived (HKDF-SHA-256) from
 * a long-lived key, a random salt, and the file's header. The file does not contain its key, only
 * this reference, from which the key is derived again:
 *
 * ```
 *  0   8 bytes  id of the long-lived key
 *  8  16 bytes  salt
 * ```
 *
 * A file is encrypted in parts, such as the records of a log or the chunks of a snapshot. Each part is
 * stored as nonce (12 bytes), encrypted data, tag (16 bytes). Nonces are random, because a log that
 * continues after a crash writes to positions that were written before. 2^32 random nonces are safe
 * under one key (NIST SP 800-38D, 8.3): with a key per file that bound is never reached.
 */
import {
  createCipheriv,
  createDecipheriv,
  createSecretKey,
  hkdfSync,
  type KeyObject,
} from "node:crypto";

import type { FileCipher } from "../ports/file-cipher.js";
import type { Random } from "../ports/random.js";
import { type EncryptionKey, randomBytes } from "./encryption-key.js";

export const KEY_REFERENCE_BYTES = 24;
const KEY_ID_BYTES = 8;
const ALGORITHM = "aes-256-gcm";
const FILE_KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

export interface NewEncryptedFile {
  /** The reference to the key, which is stored in the file. */
  readonly reference: Uint8Array;
  readonly cipher: FileCipher;
}

/** @param header of the file: if it is altered later, no part can be decrypted. */
export function createEncryptedFile(
  key: EncryptionKey,
  header: Uint8Array,
  random: Random,
): NewEncryptedFile {
  const salt = randomBytes(random, KEY_REFERENCE_BYTES - KEY_ID_BYTES);
  const reference = Uint8Array.from([...Buffer.from(key.id, "hex"), ...salt]);
  return { reference, cipher: openEncryptedFile(key, { header, reference }, random) };
}

/** Id of the long-lived key that the file needs. */
export function keyIdOf(reference: Uint8Array): string {
  return Buffer.from(reference.subarray(0, KEY_ID_BYTES)).toString("hex");
}

/** @param key the long-lived key that the reference names. */
export function openEncryptedFile(
  key: EncryptionKey,
  file: { readonly header: Uint8Array; readonly reference: Uint8Array },
  random: Random,
): FileCipher {
  const salt = file.reference.subarray(KEY_ID_BYTES, KEY_REFERENCE_BYTES);
  const fileKey = new Uint8Array(hkdfSync("sha256", key.secret, salt, file.header, FILE_KEY_BYTES));
  return new AesGcmCipher(fileKey, random);
}

class AesGcmCipher implements FileCipher {
  readonly extraBytes = NONCE_BYTES + TAG_BYTES;
  readonly #key: KeyObject;
  readonly #random: Random;

  constructor(key: Uint8Array, random: Random) {
    this.#key = createSecretKey(key);
    this.#random = random;
  }

  encrypt(part: Uint8Array, context: Uint8Array): Uint8Array {
    const nonce = randomBytes(this.#random, NONCE_BYTES);
    const cipher = createCipheriv(ALGORITHM, this.#key, nonce, { authTagLength: TAG_BYTES });
    cipher.setAAD(context);
    const encrypted = [nonce, cipher.update(part), cipher.final()];
    return Buffer.concat([...encrypted, cipher.getAuthTag()], part.length + this.extraBytes);
  }

  decrypt(part: Uint8Array, context: Uint8Array): Uint8Array | undefined {
    const dataBytes = part.length - this.extraBytes;
    if (dataBytes < 0) return undefined;
    const nonce = part.subarray(0, NONCE_BYTES);
    const decipher = createDecipheriv(ALGORITHM, this.#key, nonce, { authTagLength: TAG_BYTES });
    decipher.setAAD(context);
    decipher.setAuthTag(part.subarray(NONCE_BYTES + dataBytes));
    const data = decipher.update(part.subarray(NONCE_BYTES, NONCE_BYTES + dataBytes));
    try {
      decipher.final();
    } catch {
      return undefined; // the tag does not match
    }
    return data;
  }
}
