/** Formats durations in the notation of Docker's flags, to the second: `1m30s`. */
import { SECOND_MS } from "./time.js";

const S_PER_MINUTE = 60;
const S_PER_HOUR = 3_600;

/** Rounds up to whole seconds. */
export function formatDuration(ms: number): string {
  const total = Math.ceil(ms / SECOND_MS);
  const hours = Math.trunc(total / S_PER_HOUR);
  const minutes = Math.trunc((total % S_PER_HOUR) / S_PER_MINUTE);
  const seconds = total % S_PER_MINUTE;
  let text = "";
  if (hours > 0) text += `${hours}h`;
  if (minutes > 0) text += `${minutes}m`;
  if (seconds > 0 || total === 0) text += `${seconds}s`;
  return text;
}
