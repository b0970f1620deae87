/** Repeats the calls of a join while the managers elect a leader, or are too busy to answer. */
import { retry } from "../../shared/async/retry.js";
import type { BackOff } from "../../shared/core/back-off.js";
import { MINUTE_MS } from "../../shared/core/time.js";
import { type ErrorCode, UnavailableError } from "../../shared/errors/cluster-error.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import { RemoteError, SlowAnswerError } from "../../shared/rpc/rpc-error.js";

/** Covers several elections, also in the largest clusters, where one takes up to 16 s. */
const LIMIT_MS = MINUTE_MS;
/** A manager waits for a leader before it answers, so the pause can be short. */
const PAUSE: BackOff = { firstMs: 250, limitMs: 500 };

const ELECTION_ERRORS: readonly ErrorCode[] = ["no-leader", "outcome-unknown", "proposal-dropped"];

interface RepeatOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
}

/**
 * @param call must be safe to repeat, because a manager may have executed it.
 * @throws any other error at once; after a minute, the last error of `call`; the signal's reason.
 */
export function repeatWhileBusy<Answer>(
  call: () => Promise<Answer>,
  { clock, logger, random }: RepeatOptions,
  signal: AbortSignal = new AbortController().signal,
): Promise<Answer> {
  const endMs = clock.nowMs() + LIMIT_MS;
  const onFailure = (error: unknown): void => {
    if (!isManagerBusy(error) || clock.nowMs() >= endMs) throw error;
    logger.warn({ error }, "the managers are busy or have no leader; trying again");
  };
  return retry(call, { ...PAUSE, clock, random, onFailure }, signal);
}

/** Whether a manager was reached, and may answer later. A wrong address or token fails for good. */
export function isManagerBusy(error: unknown): boolean {
  if (error instanceof SlowAnswerError) return true;
  if (error instanceof RemoteError) return ELECTION_ERRORS.includes(error.code);
  if (error instanceof AggregateError) return error.errors.some(isManagerBusy);
  return error instanceof UnavailableError && isManagerBusy(error.cause);
}
