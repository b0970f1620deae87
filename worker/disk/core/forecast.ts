/**
 * Predicts when a disk will be full. A line through all samples would take every pull, build or dump
 * for a trend. So growth counts only if it was there for most of the last six hours.
 */
import { MINUTE_MS } from "../../../shared/core/time.js";

export interface Sample {
  /** The time on the wall clock. */
  readonly atMs: number;
  /** The used bytes or inodes. */
  readonly used: number;
}

const INTERVAL_MS = 10 * MINUTE_MS;
/** The samples cover six hours, so that a dump of almost three hours does not count as a trend. */
const INTERVALS = 36;
/** Growth has ended when this many intervals had none. */
const RECENT_INTERVALS = 3;

/** @returns `samples` itself until the next sample is due */
export function addSample(samples: readonly Sample[], now: Sample): readonly Sample[] {
  const last = samples.at(-1);
  if (last !== undefined && Math.abs(now.atMs - last.atMs) < INTERVAL_MS) return samples;
  const oldestMs = now.atMs - (INTERVALS + 1) * INTERVAL_MS;
  return [...samples.filter(({ atMs }) => atMs > oldestMs && atMs < now.atMs), now];
}

/** @returns Infinity unless usage grows steadily */
export function timeUntilFullMs(samples: readonly Sample[], now: Sample, total: number): number {
  const [first, ...later] = samples;
  if (first === undefined) return Infinity;
  const rates = later.map((sample, at) => rateBetween(samples[at] ?? first, sample));
  const median = rates.toSorted((a, b) => b - a)[INTERVALS / 2] ?? 0;
  // A log that is rotated grows most of the time, but not overall.
  const overall = rateBetween(first, now);
  const recent = Math.max(...rates.slice(-RECENT_INTERVALS));
  const rate = Math.min(median, overall, recent);
  return rate > 0 ? (total - now.used) / rate : Infinity;
}

function rateBetween(earlier: Sample, later: Sample): number {
  return (later.used - earlier.used) / Math.max(1, later.atMs - earlier.atMs);
}
