import { expect, test } from "vitest";

import { seededRandom } from "../ports/random.js";
import { createEncryptedFile, keyIdOf, openEncryptedFile } from "./encrypted-file.js";
import { createKey, decodeKeyFile } from "./encryption-key.js";

const random = seededRandom("encrypted files");
const [HEADER, PART, CONTEXT] = ["a header", "a part", "at 5"].map((text) => Buffer.from(text)) as [
  Buffer,
  Buffer,
  Buffer,
];

/** Every copy with one bit changed. */
function altered(bytes: Uint8Array): Uint8Array[] {
  return Array.from(bytes, (_, at) => bytes.map((byte, i) => (i === at ? byte ^ 4 : byte)));
}

test("a part is decrypted with the key, header, reference and context that it was encrypted with", () => {
  const key = createKey(random);
  const { reference, cipher } = createEncryptedFile(key, HEADER, random);
  expect(keyIdOf(reference)).toBe(key.id);
  const part = cipher.encrypt(PART, CONTEXT);
  expect(part).toHaveLength(PART.length + cipher.extraBytes);
  const file = { header: HEADER, reference };
  expect(openEncryptedFile(key, file, random).decrypt(part, CONTEXT)).toEqual(PART);

  const others = [
    openEncryptedFile(createKey(random), file, random),
    ...altered(HEADER).map((header) => openEncryptedFile(key, { ...file, header }, random)),
    // The key id in front only selects the key.
    ...altered(reference)
      .slice(8)
      .map((salted) => openEncryptedFile(key, { ...file, reference: salted }, random)),
  ];
  for (const other of others) expect(other.decrypt(part, CONTEXT)).toBeUndefined();
  for (const context of altered(CONTEXT)) expect(cipher.decrypt(part, context)).toBeUndefined();
  for (const wrong of altered(part)) expect(cipher.decrypt(wrong, CONTEXT)).toBeUndefined();
  for (let length = 0; length < part.length; length++) {
    expect(cipher.decrypt(part.subarray(0, length), CONTEXT)).toBeUndefined();
  }
});

test("the same part never has the same nonce twice", () => {
  const { cipher } = createEncryptedFile(createKey(random), HEADER, random);
  const nonces = Array.from({ length: 1_000 }, () =>
    Buffer.from(cipher.encrypt(PART, CONTEXT).subarray(0, 12)).toString("hex"),
  );
  expect(new Set(nonces).size).toBe(nonces.length);
});

test("a part in the format of release 0.2.0 is read", () => {
  const [key] = decodeKeyFile("keys", SAMPLE.keyFile);
  const file = { header: HEADER, reference: Buffer.from(SAMPLE.reference, "hex") };
  expect(keyIdOf(file.reference)).toBe(key!.id);
  const part = openEncryptedFile(key!, file, random).decrypt(
    Buffer.from(SAMPLE.part, "hex"),
    CONTEXT,
  );
  expect(part).toEqual(PART);
});

const SAMPLE = {
  keyFile:
    '{"format":1,"keys":[{"id":"c2915eca4d70f7d3","secret":"ShDrIdB3bQUj1L+Gye+CgPtQ6BxAq6/o2pPfkMboagE="}]}',
  reference: "c2915eca4d70f7d3dc0aff11ebcca94a9cca0d898627c95a",
  part: "06e7433ce1c46c7c69590834aeb5bb724fbecbd50afa9baf85095813dc4c149087cb",
};
