/** Repeats the calls of a join while the managers elect a leader, or are too busy to answer. */
import { MINUTE_MS } from "../../shared/core/time.js";
import { type ErrorCode, UnavailableError } from "../../shared/errors/cluster-error.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import { RemoteError, SlowAnswerError } from "../../shared/rpc/rpc-error.js";

/** Covers several elections, also in the largest clusters, where one takes up to 16 s. */
const LIMIT_MS = MINUTE_MS;
/** A manager waits for a leader before it answers, so the pause can be short. */
const PAUSE_MS = 250;

const ELECTION_ERRORS: readonly ErrorCode[] = ["no-leader", "outcome-unknown", "proposal-dropped"];

/**
 * @param call must be safe to repeat, because a manager may have executed it.
 * @throws any other error at once; after a minute, the last error of `call`; the signal's reason.
 */
export async function repeatWhileBusy<Answer>(
  call: () => Promise<Answer>,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
  signal: AbortSignal = new AbortController().signal,
): Promise<Answer> {
  const endMs = clock.nowMs() + LIMIT_MS;
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!isManagerBusy(error) || clock.nowMs() >= endMs) throw error;
      logger.warn({ error }, "the managers are busy or have no leader; trying again");
    }
    await clock.sleep(PAUSE_MS, signal);
  }
}

/** Whether a manager was reached, and may answer later. A wrong address or token fails for good. */
export function isManagerBusy(error: unknown): boolean {
  if (error instanceof SlowAnswerError) return true;
  if (error instanceof RemoteError) return ELECTION_ERRORS.includes(error.code);
  if (error instanceof AggregateError) return error.errors.some(isManagerBusy);
  return error instanceof UnavailableError && isManagerBusy(error.cause);
}
