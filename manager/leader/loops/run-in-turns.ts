/**
 * Runs work of the leader that grows with the state, such as the loading at the start of a term. A
 * leader that did it all at once would send no heartbeats meanwhile, and be replaced by another
 * leader that does the same.
 */
import type { Steps } from "../../../shared/core/steps.js";
import type { Clock } from "../../../shared/ports/clock.js";

/** Several turns in a row are still far shorter than the shortest election timeout. */
const TURN_MS = 40;

/** Work that fits into one turn is done before this returns. @throws the signal's reason */
export async function runInTurns(
  steps: Steps<unknown>,
  clock: Clock,
  signal: AbortSignal,
): Promise<void> {
  let resumedMs = clock.nowMs();
  for (const _ of steps) {
    if (clock.nowMs() - resumedMs < TURN_MS) continue;
    await clock.sleep(0, signal);
    resumedMs = clock.nowMs();
  }
}
