/**
 * Injected randomness. Each consumer gets its own stream (`fork`), so that an additional draw in
 * one place does not affect others, and a simulation can be replayed from its seed.
 */
export interface Random {
  /** A uniformly distributed integer in [0, bound); `bound` is at most 2^32. */
  below(bound: number): number;
  /** An independent stream: the same name and seed produce the same stream. */
  fork(name: string): Random;
}

const UINT32 = 0x1_0000_0000;

/** A reproducible stream (sfc32, PractRand 0.94) for simulation and tests, never for secrets. */
export function seededRandom(seed: number | string): Random {
  const text = String(seed);
  let a = fnv1a(text, 1);
  let b = fnv1a(text, 2);
  let c = fnv1a(text, 3);
  let counter = 1;
  const next = (): number => {
    const sum = (a + b + counter) >>> 0;
    counter = (counter + 1) >>> 0;
    a = b ^ (b >>> 9);
    b = (c + (c << 3)) >>> 0;
    c = ((c << 21) | (c >>> 11)) >>> 0;
    c = (c + sum) >>> 0;
    return sum;
  };
  // The first outputs of sfc32 correlate with the seed; its author discards 15.
  for (let i = 0; i < 15; i++) next();
  return {
    below: (bound) => Math.floor((next() / UINT32) * bound),
    fork: (name) => seededRandom(`${text}/${name}`),
  };
}

/** FNV-1a, 32 bits, offset by a salt. */
function fnv1a(text: string, salt: number): number {
  let hash = (0x811c9dc5 ^ Math.imul(salt, 0x9e3779b1)) >>> 0;
  for (let i = 0; i < text.length; i++) {
    hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193) >>> 0;
  }
  return hash;
}
