/** The state of the outside monitor in one line. */
import type { MonitorStatus } from "../../../shared/records/monitor.js";
import { humanDuration } from "../../output/human.js";

/** @returns the text that follows "Outside monitor: " */
export function describeMonitor(status: MonitorStatus | undefined, nowMs: number): string {
  if (status === undefined) return "none; set one with `skep monitor set`";
  const duration = humanDuration(nowMs - Date.parse(status.Since)).toLowerCase();
  switch (status.State) {
    case "pending":
      return "not called yet";
    case "delivered":
      return `called every minute; the last call succeeded (${status.Message})`;
    case "failed":
      return `calls have failed for ${duration}: ${status.Message}`;
    case "withheld":
      return `calls have been withheld for ${duration} because of a critical problem: ${status.Message}`;
  }
}
