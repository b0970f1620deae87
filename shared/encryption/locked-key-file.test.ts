import { expect, test } from "vitest";

import { FailedPreconditionError, InvalidArgumentError } from "../errors/cluster-error.js";
import { seededRandom } from "../ports/random.js";
import { createKey, decodeKeyFile, encodeKeyFile } from "./encryption-key.js";
import { isLockedWith, lockKeyFile, unlockKeyFile } from "./locked-key-file.js";
import { createUnlockKey, parseUnlockKey } from "./unlock-key.js";

const random = seededRandom("locked keys");
const [KEY, OTHER] = [createUnlockKey(random), createUnlockKey(random)];
const TEXT = encodeKeyFile([createKey(random), createKey(random)]);

test("an unlock key has Docker's form, and nothing else is one", () => {
  expect(KEY).toMatch(/^SWMKEY-1-[A-Za-z0-9+/]{43}$/);
  expect(parseUnlockKey(KEY).secret).toHaveLength(32);
  for (const text of ["", "SWMKEY-1-", KEY.slice(0, -1), `${KEY}A`, KEY.slice(9), `${KEY} `]) {
    expect(() => parseUnlockKey(text), text).toThrow(InvalidArgumentError);
  }
});

test("a locked file is opened by its unlock key alone", () => {
  const locked = lockKeyFile(TEXT, KEY, random);
  expect([KEY, OTHER, undefined].map((key) => isLockedWith(locked, key))).toEqual([
    true,
    false,
    false,
  ]);
  expect(unlockKeyFile("keys", locked, { random, unlockKey: KEY })).toBe(TEXT);
  for (const unlockKey of [OTHER, undefined]) {
    expect(() => unlockKeyFile("keys", locked, { random, unlockKey })).toThrow(
      "keys is locked with another unlock key",
    );
  }
  expect(() => decodeKeyFile("keys", locked)).toThrow("keys is locked with the unlock key of its");
});

test("a file that is not locked needs no unlock key", () => {
  expect([isLockedWith(TEXT, undefined), isLockedWith(TEXT, KEY)]).toEqual([true, false]);
  expect(unlockKeyFile("keys", TEXT, { random, unlockKey: KEY })).toBe(TEXT);
});

test("an altered or truncated file never yields other keys", () => {
  const locked = lockKeyFile(TEXT, KEY, random).trimEnd();
  const read = (text: string): string | undefined => {
    try {
      const content = unlockKeyFile("keys", text, { random, unlockKey: KEY });
      return encodeKeyFile(decodeKeyFile("keys", content));
    } catch (error) {
      expect(error).toBeInstanceOf(FailedPreconditionError);
      return undefined;
    }
  };
  for (let at = 0; at < locked.length; at++) {
    expect(read(locked.slice(0, at)), `${at} characters`).toBeUndefined();
    expect([undefined, TEXT]).toContain(read(`${locked.slice(0, at)}~${locked.slice(at + 1)}`));
  }
});

test("a file in the format of release 0.2.0 is read", () => {
  const unlockKey = "SWMKEY-1-3Ar/EevMqUqcyg2JhifJWgbnQzzhxGx8aVkINPxtKbQ";
  const [key] = decodeKeyFile("keys", unlockKeyFile("keys", SAMPLE, { random, unlockKey }));
  expect(key!.id).toBe("c2915eca4d70f7d3");
});

const SAMPLE =
  '{"format":2,"locked":"8CjNTXXfY78m7NisHxNnMGEiAQ7/GCGEKunYS5fsodozjGyGvwo7QofG6NZk5yEU+YvQVGTUGNfs/4grgukGdkBKqh+E36Pz8mgFBXax9+uX8UBP904ks/l7SPRB/TC+veGHDGiEVmeroyGjbY79KQShGYnHluFgdNRpOUSe5SArwbDDe7DSHNcSapbgNUTchdgT9VQ/eWYK76o0"}';
