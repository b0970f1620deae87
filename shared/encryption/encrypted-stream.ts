/**
 * An encrypted stream of any length, as backups are stored. Little-endian:
 *
 * ```
 *  0   8 bytes  "skep-enc"
 *  8  u32       format: 1 with a key from a key file, 2 with one from a passphrase
 * 12  24 bytes  reference to the key (`encrypted-file.ts`)
 * 36  parts:    u32 bytes, encrypted data; the last one is empty
 * ```
 *
 * In format 2 the parameters of scrypt are between the format and the reference: three bytes for the
 * binary logarithm of N, for r and for p, a zero, and a salt of 16 bytes.
 *
 * Each part is bound to its number, and the last one to being the last, so that a missing,
 * repeated or reordered part is detected.
 */
import { ByteReader } from "../byte-reader.js";
import { FailedPreconditionError, UnimplementedError } from "../errors/cluster-error.js";
import type { FileCipher } from "../ports/file-cipher.js";
import type { Random } from "../ports/random.js";
import {
  createEncryptedFile,
  KEY_REFERENCE_BYTES,
  keyIdOf,
  openEncryptedFile,
} from "./encrypted-file.js";
import type { EncryptionKey } from "./encryption-key.js";
import { SALT_BYTES, type ScryptParameters } from "./passphrase-key.js";

const MAGIC = Buffer.from("skep-enc");
/** Every change that this release could not read needs a new format number. */
const FORMAT = { keyFile: 1, passphrase: 2 } as const;
const HEADER_BYTES = 12;
const SCRYPT_BYTES = 4 + SALT_BYTES;
/** This is enough to read everything before the first part, in any format. */
export const STREAM_START_BYTES = HEADER_BYTES + SCRYPT_BYTES + KEY_REFERENCE_BYTES;
const LENGTH_BYTES = 4;
/** Longer parts are split, and rejected when read, so that damage cannot exhaust memory. */
const MAX_PART_BYTES = 1024 * 1024;

/** @param scrypt the parameters with which the key was derived from a passphrase. */
export async function* encryptStream(
  source: AsyncIterable<Uint8Array>,
  key: EncryptionKey,
  random: Random,
  scrypt?: ScryptParameters,
): AsyncGenerator<Uint8Array> {
  const header = encodeHeader(scrypt);
  const { reference, cipher } = createEncryptedFile(key, header, random);
  yield Buffer.concat([header, reference]);
  let number = 0;
  for await (const data of source) {
    for (let at = 0; at < data.length; at += MAX_PART_BYTES) {
      const part = data.subarray(at, at + MAX_PART_BYTES);
      yield encodePart(cipher.encrypt(part, contextOf(number++, "more")));
    }
  }
  yield encodePart(cipher.encrypt(new Uint8Array(), contextOf(number, "last")));
}

/** @param start at least the first eight bytes of a file. */
export function isEncryptedStream(start: Uint8Array): boolean {
  return MAGIC.equals(start.subarray(0, MAGIC.length));
}

export interface StreamKey {
  readonly id: string;
  /** Absent if the key is in a key file. */
  readonly scrypt?: ScryptParameters;
}

/**
 * @param start the first `STREAM_START_BYTES` of a file.
 * @returns which key is needed; undefined if it is not an encrypted stream.
 * @throws UnimplementedError a later release wrote it.
 */
export function keyOfStream(start: Uint8Array): StreamKey | undefined {
  if (start.length < STREAM_START_BYTES || !isEncryptedStream(start)) return undefined;
  const format = Buffer.from(start).readUInt32LE(MAGIC.length);
  if (format > FORMAT.passphrase) {
    throw new UnimplementedError(
      `the file was written by a later release (format ${format}); this release reads up to ${FORMAT.passphrase}`,
    );
  }
  const id = keyIdOf(start.subarray(headerBytesOf(start)));
  if (format === FORMAT.keyFile) return { id };
  const [logCost = 0, blockSize = 0, parallelization = 0] = start.subarray(HEADER_BYTES);
  const salt = start.slice(HEADER_BYTES + 4, HEADER_BYTES + SCRYPT_BYTES);
  return { id, scrypt: { logCost, blockSize, parallelization, salt } };
}

function encodeHeader(scrypt: ScryptParameters | undefined): Buffer {
  const header = Buffer.alloc(HEADER_BYTES);
  MAGIC.copy(header);
  header.writeUInt32LE(scrypt === undefined ? FORMAT.keyFile : FORMAT.passphrase, MAGIC.length);
  if (scrypt === undefined) return header;
  const { blockSize, logCost, parallelization, salt } = scrypt;
  return Buffer.concat([header, Uint8Array.of(logCost, blockSize, parallelization, 0), salt]);
}

/** @param start at least `HEADER_BYTES` of a file. */
function headerBytesOf(start: Uint8Array): number {
  const isPassphrase = start[MAGIC.length] === FORMAT.passphrase;
  return HEADER_BYTES + (isPassphrase ? SCRYPT_BYTES : 0);
}

/** @throws FailedPreconditionError the stream is incomplete or altered. */
export async function* decryptStream(
  source: AsyncIterable<Uint8Array>,
  key: EncryptionKey,
  random: Random,
): AsyncGenerator<Uint8Array> {
  const input = new ByteReader(source);
  const fixed = await input.take(HEADER_BYTES);
  const header = Buffer.concat([fixed, await input.take(headerBytesOf(fixed) - HEADER_BYTES)]);
  const reference = await input.take(KEY_REFERENCE_BYTES);
  const cipher = openEncryptedFile(key, { header, reference }, random);
  for (let number = 0; ; number++) {
    const { at } = input;
    const part = await readPart(input, cipher);
    const data = part && cipher.decrypt(part, contextOf(number, "more"));
    if (data !== undefined) yield data;
    else if (part && cipher.decrypt(part, contextOf(number, "last")) !== undefined) break;
    else throw damaged(at);
  }
  const { at } = input;
  if ((await input.take(1)).length > 0) throw damaged(at);
}

/** @returns undefined if the part is incomplete. */
async function readPart(input: ByteReader, cipher: FileCipher): Promise<Uint8Array | undefined> {
  const length = Buffer.from(await input.take(LENGTH_BYTES));
  if (length.length < LENGTH_BYTES) return undefined;
  const bytes = length.readUInt32LE();
  if (bytes > MAX_PART_BYTES + cipher.extraBytes) return undefined;
  const part = await input.take(bytes);
  return part.length === bytes ? part : undefined;
}

function encodePart(data: Uint8Array): Uint8Array {
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32LE(data.length);
  return Buffer.concat([length, data]);
}

function contextOf(number: number, position: "more" | "last"): Uint8Array {
  const context = Buffer.alloc(9);
  context.writeBigUInt64LE(BigInt(number));
  context.writeUInt8(position === "last" ? 1 : 0, 8);
  return context;
}

function damaged(at: number): FailedPreconditionError {
  return new FailedPreconditionError(
    `the encrypted file is incomplete or was altered, from byte ${at} on`,
  );
}
