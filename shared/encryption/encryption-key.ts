/**
 * Long-lived keys for files, and the files that hold them: the manager's own, and those of backups.
 *
 * ```
 * {"format":1,"keys":[{"id":"16 hexadecimal digits","secret":"32 bytes in base64"}]}
 * ```
 *
 * New files are encrypted with the last key; earlier ones remain for the files that need them. The id
 * is derived from the secret, so that a damaged or mistyped key is detected before it is used.
 */
import { hkdfSync } from "node:crypto";

import { FailedPreconditionError, UnimplementedError } from "../errors/cluster-error.js";
import type { Random } from "../ports/random.js";

export interface EncryptionKey {
  readonly id: string;
  readonly secret: Uint8Array;
}

/** Increased with every change that this release could not read. */
const FORMAT = 1;
/** This format has the same content, encrypted with an unlock key: see `locked-key-file.ts`. */
export const LOCKED_FORMAT = 2;
const SECRET_BYTES = 32;
const UINT32 = 0x1_0000_0000;

/** @param random must be cryptographically secure. */
export function createKey(random: Random): EncryptionKey {
  return keyOfSecret(randomBytes(random, SECRET_BYTES));
}

/** @param count a multiple of four. */
export function randomBytes(random: Random, count: number): Uint8Array {
  const bytes = Buffer.allocUnsafe(count);
  for (let at = 0; at < count; at += 4) bytes.writeUInt32LE(random.below(UINT32), at);
  return bytes;
}

export function encodeKeyFile(keys: readonly EncryptionKey[]): string {
  const stored = keys.map(({ id, secret }) => {
    return { id, secret: Buffer.from(secret).toString("base64") };
  });
  return `${JSON.stringify({ format: FORMAT, keys: stored })}\n`;
}

/**
 * @param path for the message.
 * @returns at least one key.
 * @throws FailedPreconditionError it is damaged; UnimplementedError a later release wrote it.
 */
export function decodeKeyFile(path: string, text: string): readonly EncryptionKey[] {
  const content = parseKeyFile(text);
  const format = content?.["format"];
  if (typeof format === "number" && format > LOCKED_FORMAT) {
    throw new UnimplementedError(
      `${path} was written by a later release (format ${format}); this release reads up to ${LOCKED_FORMAT}`,
    );
  }
  if (format === LOCKED_FORMAT) {
    throw new FailedPreconditionError(`${path} is locked with the unlock key of its swarm`);
  }
  const stored = content?.["keys"];
  const keys = Array.isArray(stored) ? stored.map(decodeKey) : [];
  if (format !== FORMAT || keys.length === 0 || keys.includes(undefined)) {
    throw new FailedPreconditionError(`${path} is not an intact key file: restore it from a copy`);
  }
  return keys as EncryptionKey[];
}

function decodeKey(stored: unknown): EncryptionKey | undefined {
  const { id, secret } = (stored ?? {}) as { readonly id?: unknown; readonly secret?: unknown };
  if (typeof secret !== "string") return undefined;
  const key = keyOfSecret(Buffer.from(secret, "base64"));
  return key.secret.length === SECRET_BYTES && key.id === id ? key : undefined;
}

/** @param secret 32 random bytes. */
export function keyOfSecret(secret: Uint8Array): EncryptionKey {
  const id = Buffer.from(hkdfSync("sha256", secret, "", "skep key id", 8)).toString("hex");
  return { id, secret };
}

/** @returns undefined if the text is no JSON object. */
export function parseKeyFile(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const content: unknown = JSON.parse(text);
    return typeof content === "object" && content !== null
      ? (content as Record<string, unknown>)
      : undefined;
  } catch {
    return undefined;
  }
}
