/** Judges the space or the inodes of one disk, after it was cleaned. */
import { DAY_MS } from "../../../shared/core/time.js";
import type { DiskShortage } from "../../../shared/docker-api/node-spec.js";
import { type DiskLimits, isFull, isNearlyFull, percentOf } from "./disk-space.js";
import { addSample, type Sample, timeUntilFullMs } from "./forecast.js";

export interface DiskState {
  readonly level: DiskShortage["Level"] | "fine";
  readonly samples: readonly Sample[];
}

interface Measurement extends Sample {
  readonly total: number;
}

export const NEW_DISK: DiskState = { level: "fine", samples: [] };

/** @returns `before` itself if nothing has changed */
export function nextDiskState(before: DiskState, now: Measurement, limits: DiskLimits): DiskState {
  const samples = addSample(before.samples, { atMs: now.atMs, used: now.used });
  const level = nextLevel({ ...before, samples }, now, limits);
  return level === before.level && samples === before.samples ? before : { level, samples };
}

function nextLevel(
  { level, samples }: DiskState,
  now: Measurement,
  limits: DiskLimits,
): DiskState["level"] {
  const percent = percentOf(now.used, now.total);
  if (isFull(percent, limits, level === "full" ? "full" : "not full")) return "full";
  const before = level === "full" || level === "nearly-full" ? "nearly full" : "not nearly full";
  if (isNearlyFull(percent, limits, before)) return "nearly-full";
  // A filling disk stays so until it has two days left. Otherwise a rate that varies would open and
  // close the problem again and again.
  const horizonMs = level === "filling" ? 2 * DAY_MS : DAY_MS;
  return timeUntilFullMs(samples, now, now.total) < horizonMs ? "filling" : "fine";
}
