/** Runs a long computation for a request without holding up the manager. */
import type { Steps } from "../core/steps.js";
import type { Clock } from "../ports/clock.js";

/**
 * After this much work, the loop pauses for as long as it has worked, so it uses half a core at
 * most.
 */
const SLICE_MS = 10;

/** @throws the signal's reason */
export async function runInSlices<T>(
  steps: Steps<T>,
  clock: Clock,
  signal: AbortSignal,
): Promise<T> {
  let resumedMs = clock.nowMs();
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    const workedMs = clock.nowMs() - resumedMs;
    if (workedMs < SLICE_MS) continue;
    await clock.sleep(workedMs, signal);
    resumedMs = clock.nowMs();
  }
}
