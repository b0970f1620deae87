/** Shows the progress of a push with a row for each layer, and finds the digest in it. */
import type { EngineProgress } from "../../shared/docker-api/engine-bodies.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { throwFailure } from "../../shared/images/engine-transfer.js";
import type { ProgressRow } from "../../shared/rollout/core/rows.js";
import { humanSize } from "../output/human.js";
import type { ProgressDisplay } from "../output/progress/display.js";

/** These statuses are skipped, because without a terminal each would be a useless line. */
const SKIPPED_STATUSES = ["Preparing", "Waiting", "Unavailable"];
/** More rows than a terminal has cannot be redrawn. */
const ROWS_MAX = 15;

/** The text is padded to this width, so that the bar does not move. */
const TEXT_WIDTH = 28;

/** @returns the digest of the pushed manifest @throws EngineResponseError */
export async function followPush(
  lines: AsyncIterable<EngineProgress>,
  display: ProgressDisplay,
): Promise<string> {
  const rows = new Map<string, ProgressRow>();
  let digest: string | undefined;
  for await (const line of lines) {
    throwFailure(line);
    const { id, progressDetail: { current = 0, total = 0 } = {}, status = "" } = line;
    digest = /: digest: (sha256:\w+)/.exec(status)?.[1] ?? digest;
    if (id === undefined || SKIPPED_STATUSES.includes(status)) continue;
    const done = { steps: Math.min(current, total), of: total };
    const text = total > 0 ? `${status} ${humanSize(done.steps)} of ${humanSize(total)}` : status;
    rows.set(id, { id, text: text.padEnd(TEXT_WIDTH), plainText: status, done });
    display.show([...rows.values()].slice(-ROWS_MAX));
  }
  display.leave();
  if (digest !== undefined) return digest;
  throw new FailedPreconditionError("the push has ended before the image was stored");
}
