/** Polls for conditions that depend on other processes, instead of sleeping for a fixed time. */
import { setTimeout as sleep } from "node:timers/promises";

import { patienceMs } from "../setup/patience.js";

/** Short compared to the awaited conditions, and cheap. */
const POLL_INTERVAL_MS = 25;
/**
 * After a check that started programs, a test waits for twice as long as the check took. Otherwise
 * polling would take the CPU time from what the test waits for.
 */
const PAUSE_FACTOR = 2;
const PAUSE_MAX_MS = 500;
export const WAIT_TIMEOUT_MS = patienceMs(60_000);

/**
 * @param what describes the condition in the error message
 * @param check returns undefined, or throws, while the condition does not hold; the last error
 * becomes the cause of the failure
 */
export async function eventually<T>(
  what: string,
  check: () => Promise<T | undefined>,
  withinMs = WAIT_TIMEOUT_MS,
): Promise<T> {
  const untilMs = performance.now() + withinMs;
  let failure: unknown;
  do {
    const startedMs = performance.now();
    try {
      const seen = await check();
      if (seen !== undefined) return seen;
      failure = undefined;
    } catch (cause) {
      failure = cause;
    }
    await pauseAfter(startedMs);
  } while (performance.now() < untilMs);
  throw new Error(`timed out after ${withinMs} ms: ${what}`, { cause: failure });
}

/** As `eventually`, for an assertion. After the timeout its own error is thrown. */
export async function eventuallyPasses(
  assertion: () => Promise<unknown>,
  withinMs = WAIT_TIMEOUT_MS,
): Promise<void> {
  const untilMs = performance.now() + withinMs;
  for (;;) {
    const startedMs = performance.now();
    try {
      await assertion();
      return;
    } catch (failure) {
      if (performance.now() >= untilMs) throw failure;
    }
    await pauseAfter(startedMs);
  }
}

async function pauseAfter(startedMs: number): Promise<void> {
  const tookMs = performance.now() - startedMs;
  await sleep(Math.max(POLL_INTERVAL_MS, Math.min(PAUSE_FACTOR * tookMs, PAUSE_MAX_MS)));
}
