/**
 * Limits after which a test gives up. Only a failing test reaches one. All are scaled by one factor,
 * which is measured when a run starts, so that a slow or busy machine only takes longer.
 */
const VARIABLE = "SKEP_TEST_SLOWDOWN";

/** What `measureSlowdown` takes on an idle Xeon with 2.6 GHz. */
const REFERENCE_MS = 100;
const ROUNDS = 30_000_000;

/** @param limitMs generous on the reference machine */
export function patienceMs(limitMs: number): number {
  return Math.round(limitMs * slowdown());
}

/** Child processes inherit the factor. Set the variable to choose it. */
export function slowdown(): number {
  const text = (process.env[VARIABLE] ??= measureSlowdown().toFixed(1));
  const factor = Number(text);
  if (!(factor > 0)) throw new Error(`${VARIABLE} must be a positive number, not "${text}"`);
  return factor;
}

/** In elapsed time, so that other programs count as well as the processor's speed. */
function measureSlowdown(): number {
  const startedMs = performance.now();
  const state = new Int32Array(1);
  for (let round = 0; round < ROUNDS; round++) state[0] = Math.imul(state[0]! + round, 16_807);
  return Math.max(1, (performance.now() - startedMs) / REFERENCE_MS);
}
