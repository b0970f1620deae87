/** Runs several loops as one unit, as Go's `errgroup` does. */
import { setMaxListeners } from "node:events";

import { childController } from "./signals.js";

/**
 * Runs all loops until `signal` aborts. If one fails, the others are aborted before its error is
 * thrown.
 */
export async function runConcurrently(
  signal: AbortSignal,
  loops: readonly ((until: AbortSignal) => Promise<void>)[],
): Promise<void> {
  using controller = childController(signal);
  // Each loop may wait for several things; Node.js warns of a leak above ten.
  setMaxListeners(0, controller.signal);
  const running = loops.map(async (loop) => {
    try {
      await loop(controller.signal);
    } catch (cause) {
      controller.abort(cause);
      throw cause;
    }
  });
  const ends = await Promise.allSettled(running);
  const failed = ends.find((end) => end.status === "rejected");
  if (failed !== undefined) throw failed.reason;
}
