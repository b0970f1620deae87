/**
 * Preloaded into a manager (`node --import`): reports the event loop delay since the previous
 * request to its parent, and ends with it.
 */
import { monitorEventLoopDelay } from "node:perf_hooks";

import { NS_PER_MS } from "../../shared/core/time.js";

export interface LoopDelay {
  readonly p999Ms: number;
  readonly maxMs: number;
  readonly samples: number;
}

/** Sampling interval, which is included in the histogram's values. */
const RESOLUTION_MS = 5;

const histogram = monitorEventLoopDelay({ resolution: RESOLUTION_MS });
histogram.enable();

function lateMs(intervalNs: number): number {
  return Math.max(0, intervalNs / NS_PER_MS - RESOLUTION_MS);
}

process.on("message", () => {
  const delay: LoopDelay = {
    p999Ms: lateMs(histogram.percentile(99.9)),
    maxMs: lateMs(histogram.max),
    samples: histogram.count,
  };
  histogram.reset();
  process.send?.(delay);
});
process.on("disconnect", () => process.exit());
