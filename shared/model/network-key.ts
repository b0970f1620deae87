/**
 * The keys that encrypt traffic of networks between hosts. Every host accepts packets of all keys,
 * and sends with the one before the newest. So a key is known everywhere long before its first
 * packet, and packets of the former key are still accepted after a rotation.
 */
export interface NetworkKey {
  /** Counted from 1. */
  readonly number: number;
  /** Wall clock (ms). */
  readonly createdAtMs: number;
  /** 32 random bytes in base64. */
  readonly secret: string;
}

/** The former key, the one that hosts send with, and the next one. */
const KEYS_KEPT = 3;

/** The first two keys, or the present ones with a new key instead of the oldest. */
export function rotateKeys(
  keys: readonly NetworkKey[],
  atMs: number,
  newSecret: () => string,
): readonly NetworkKey[] {
  const count = keys.length === 0 ? 2 : 1;
  return [...keys, ...createKeys(keys, count, atMs, newSecret)].slice(-KEYS_KEPT);
}

/**
 * Creates two keys that no host has seen.
 * @param former the present keys, whose numbers the new ones continue
 */
export function replaceKeys(
  former: readonly NetworkKey[],
  atMs: number,
  newSecret: () => string,
): readonly NetworkKey[] {
  return createKeys(former, 2, atMs, newSecret);
}

function createKeys(
  former: readonly NetworkKey[],
  count: 1 | 2,
  atMs: number,
  newSecret: () => string,
): readonly NetworkKey[] {
  const last = former.at(-1)?.number ?? 0;
  return Array.from({ length: count }, (_, at) => {
    return { number: last + 1 + at, createdAtMs: atMs, secret: newSecret() };
  });
}

/** The key that hosts send with. */
export function sendingKey(keys: readonly NetworkKey[]): NetworkKey | undefined {
  return keys.at(-2);
}
