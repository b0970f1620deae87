/** Ends work that takes too long, through its signal. */
import { formatDuration } from "../core/format-duration.js";
import { UnavailableError } from "../errors/cluster-error.js";
import type { Clock } from "../ports/clock.js";
import { childController } from "./signals.js";

/**
 * Runs `part` with a signal that also aborts after the limit.
 * @param title the name of the part in the message of a timeout
 */
export async function within<
  Context extends { readonly clock: Clock; readonly signal: AbortSignal },
  T,
>(
  context: Context,
  limitMs: number,
  title: string,
  part: (limited: Context) => Promise<T>,
): Promise<T> {
  using limited = childController(context.signal);
  const timeout = new UnavailableError(`${title} took longer than ${formatDuration(limitMs)}`);
  const timer = context.clock.after(limitMs, () => limited.abort(timeout));
  try {
    return await part({ ...context, signal: limited.signal });
  } finally {
    timer.cancel();
  }
}
