/** Asks the features at which times a job runs. */
import { SHARED_FEATURES } from "../../features/features.js";
import type { Cron } from "../../model/cron.js";

/** Whether any feature begins runs at given times. */
export function areRunTimesSupported(): boolean {
  return SHARED_FEATURES.some((feature) => feature.nextRunAtMs !== undefined);
}

/** @returns undefined if no time is to come, as for an address job */
export function nextRunAtMs(cron: Cron, afterMs: number): number | undefined {
  for (const feature of SHARED_FEATURES) {
    const atMs = feature.nextRunAtMs?.(cron, afterMs);
    if (atMs !== undefined) return atMs;
  }
  return undefined;
}
