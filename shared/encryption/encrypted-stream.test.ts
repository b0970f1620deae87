import { expect, test } from "vitest";

import { UnimplementedError } from "../errors/cluster-error.js";
import { seededRandom } from "../ports/random.js";
import { decryptStream, encryptStream, keyOfStream } from "./encrypted-stream.js";
import { createKey } from "./encryption-key.js";
import { keyOfPassphrase, newScryptParameters } from "./passphrase-key.js";

const random = seededRandom("encrypted streams");
const KEY = createKey(random);

async function* pieces(parts: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* parts;
}

async function joined(stream: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const parts: Uint8Array[] = [];
  for await (const part of stream) parts.push(part);
  return Buffer.concat(parts);
}

function encrypted(...texts: readonly string[]): Promise<Buffer> {
  return joined(encryptStream(pieces(texts.map((text) => Buffer.from(text))), KEY, random));
}

function decrypted(bytes: Uint8Array, key = KEY): Promise<Buffer> {
  return joined(decryptStream(pieces([bytes]), key, random));
}

test.each([[[]], [["one"]], [["one", "", "two"]], [["x".repeat(3_000_000)]]])(
  "is decrypted unchanged",
  async (texts) => {
    const bytes = await encrypted(...texts);
    expect(keyOfStream(bytes)).toEqual({ id: KEY.id });
    expect((await decrypted(bytes)).toString()).toBe(texts.join(""));
  },
);

test("is rejected if it is truncated or longer, if a byte was altered, or with another key", async () => {
  const bytes = await encrypted("one", "two");
  const wrong = Array.from(bytes, (byte, at) => [
    bytes.subarray(0, at),
    // The key id, from byte 12 to 19, only selects the key.
    at >= 12 && at < 20 ? undefined : bytes.map((old, i) => (i === at ? byte ^ 1 : old)),
  ]).flat();
  for (const [i, file] of [...wrong, Buffer.concat([bytes, bytes])].entries()) {
    if (file === undefined) continue;
    await expect(decrypted(file), String(i)).rejects.toThrow("incomplete or was altered");
  }
  await expect(decrypted(bytes, createKey(random))).rejects.toThrow("incomplete or was altered");
});

test("is rejected if parts of the same length were swapped or left out", async () => {
  const bytes = await encrypted("one", "two");
  const part = 4 + 28 + 3;
  const [start, one, two, last] = [0, 36, 36 + part, 36 + 2 * part].map((at, i, all) =>
    bytes.subarray(at, all[i + 1]),
  ) as [Buffer, Buffer, Buffer, Buffer];
  expect((await decrypted(Buffer.concat([start, one, two, last]))).toString()).toBe("onetwo");
  for (const parts of [
    [start, two, one, last],
    [start, one, last],
    [start, one, one, two, last],
    [start, one, two],
  ]) {
    await expect(decrypted(Buffer.concat(parts))).rejects.toThrow("incomplete or was altered");
  }
});

test("other files have no key, and a later format is not taken for one of them", async () => {
  expect(keyOfStream(Buffer.from("skep-snp".padEnd(100)))).toBeUndefined();
  expect(keyOfStream(Buffer.from("skep-enc"))).toBeUndefined();
  const later = await encrypted("one");
  later.writeUInt32LE(3, 8);
  expect(() => keyOfStream(later)).toThrow(UnimplementedError);
});

const SCRYPT = { ...newScryptParameters(random), logCost: 4 };

test("with a passphrase the file says how to derive the key", async () => {
  const key = await keyOfPassphrase("correct horse", SCRYPT);
  const bytes = await joined(encryptStream(pieces([Buffer.from("state")]), key, random, SCRYPT));
  const needed = keyOfStream(bytes)!;
  expect(needed).toEqual({ id: key.id, scrypt: SCRYPT });
  expect(await keyOfPassphrase("correct horse", needed.scrypt!)).toEqual(key);
  expect((await keyOfPassphrase("correct horse ", needed.scrypt!)).id).not.toBe(key.id);
  expect((await decrypted(bytes, key)).toString()).toBe("state");
  for (let at = 0; at < 32; at++) {
    if (at >= 8 && at < 12) continue; // another format has another header
    const altered = bytes.map((old, i) => (i === at ? old ^ 1 : old));
    await expect(decrypted(altered, key), String(at)).rejects.toThrow("incomplete or was altered");
  }
});

test.each([
  { logCost: 0 },
  { logCost: 30 },
  { blockSize: 0 },
  { parallelization: 0 },
  { parallelization: 17 },
])("altered parameters cannot exhaust memory: %j", async (changed) => {
  await expect(keyOfPassphrase("x", { ...SCRYPT, ...changed })).rejects.toThrow("out of range");
});

test("a file in the format of release 0.2.0 is read", async () => {
  const bytes = Buffer.from(SAMPLE, "base64");
  const key = await keyOfPassphrase("correct horse", keyOfStream(bytes)!.scrypt!);
  expect((await decrypted(bytes, key)).toString()).toBe("state");
});

const SAMPLE =
  "c2tlcC1lbmMCAAAABAgBAKkxOL9inHR4RyvM3gltl/StFz/zuqVzvyYkxMPLwRhITnc/a8oyoyIhAAAAlkJ3gU2Ih379p2EYp7hAOVGgGZEqJ6LWg3cJY19w/L4jHAAAAHshhi13NICFU1zwqHuTk9UirhcfqiNZiZoa4lk=";
