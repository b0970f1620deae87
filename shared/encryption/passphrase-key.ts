/** A key that is derived from a passphrase with scrypt (RFC 7914). */
import { scrypt } from "node:crypto";

import { FailedPreconditionError } from "../errors/cluster-error.js";
import type { Random } from "../ports/random.js";
import { type EncryptionKey, keyOfSecret, randomBytes } from "./encryption-key.js";

export interface ScryptParameters {
  /** Binary logarithm of the cost N. */
  readonly logCost: number;
  readonly blockSize: number;
  readonly parallelization: number;
  readonly salt: Uint8Array;
}

export const SALT_BYTES = 16;
const KEY_BYTES = 32;
/**
 * With these parameters, each guess takes 128 MiB and about half a second (OWASP, Password Storage
 * Cheat Sheet).
 */
const STRENGTH = { logCost: 17, blockSize: 8, parallelization: 1 } as const;
/** Parameters that need more memory are rejected, so that an altered file cannot exhaust memory. */
const MAX_MEMORY_BYTES = 1024 * 1024 * 1024;
const MAX_PARALLELIZATION = 16;

/** @param random must be cryptographically secure. */
export function newScryptParameters(random: Random): ScryptParameters {
  return { ...STRENGTH, salt: randomBytes(random, SALT_BYTES) };
}

/** @throws FailedPreconditionError the parameters are out of range. */
export async function keyOfPassphrase(
  passphrase: string,
  { blockSize, logCost, parallelization, salt }: ScryptParameters,
): Promise<EncryptionKey> {
  const cost = 2 ** logCost;
  const memoryBytes = 128 * cost * blockSize;
  const isUsable =
    logCost > 0 && blockSize > 0 && parallelization > 0 && parallelization <= MAX_PARALLELIZATION;
  if (!isUsable || memoryBytes > MAX_MEMORY_BYTES) {
    throw new FailedPreconditionError(
      "the encrypted file was altered: its scrypt parameters are out of range",
    );
  }
  const options = { cost, blockSize, parallelization, maxmem: 2 * MAX_MEMORY_BYTES };
  // The same characters can be typed and saved in different ways.
  const text = passphrase.normalize("NFKC");
  const secret = await new Promise<Buffer>((resolve, reject) => {
    scrypt(text, salt, KEY_BYTES, options, (error, key) => {
      if (error === null) resolve(key);
      else reject(error);
    });
  });
  return keyOfSecret(secret);
}
