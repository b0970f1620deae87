/** Repeats a request of `skep run` while the cluster has no leader. The command itself needs none. */
import { backOffMs } from "../../shared/core/back-off.js";
import { MINUTE_MS } from "../../shared/core/time.js";
import { type ErrorCode, OutcomeUnknownError } from "../../shared/errors/cluster-error.js";
import type { CommandContext } from "../context.js";
import { DaemonResponseError } from "../errors.js";

const LIMIT_MS = MINUTE_MS;
/** Over SSH an attempt may need a login, and firewalls limit those. */
const BACK_OFF = { firstMs: 1_000, limitMs: 8_000 };
/** A node is `unavailable` until it has found the new leader. */
const TRANSIENT: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  "no-leader",
  "outcome-unknown",
  "proposal-dropped",
  "try-again",
  "unavailable",
]);

/** @param request must be safe to repeat @throws the error of the last attempt */
export async function outlastElection<T>(
  { clock, interrupted }: CommandContext,
  request: () => Promise<T>,
): Promise<T> {
  const deadlineMs = clock.nowMs() + LIMIT_MS;
  for (let failures = 1; ; failures++) {
    try {
      return await request();
    } catch (error) {
      const leftMs = deadlineMs - clock.nowMs();
      if (leftMs <= 0 || !isTransient(error)) throw error;
      await clock.sleep(Math.min(leftMs, backOffMs(BACK_OFF, failures)), interrupted);
    }
  }
}

function isTransient(error: unknown): boolean {
  if (error instanceof DaemonResponseError) return TRANSIENT.has(error.daemonCode ?? error.code);
  return error instanceof OutcomeUnknownError;
}
