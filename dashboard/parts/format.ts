/** Numbers, times and names for display. */
import { GIB, MIB } from "../../shared/core/bytes.js";
import { DAY_MS, HOUR_MS, MINUTE_MS, SECOND_MS } from "../../shared/core/time.js";

const TIME = new Intl.DateTimeFormat(undefined, { timeStyle: "medium", hourCycle: "h23" });
const DATE = new Intl.DateTimeFormat(undefined, { dateStyle: "medium" });

/** The time includes its date unless that is today. */
export function formatTime(atMs: number): string {
  const day = DATE.format(atMs);
  return day === DATE.format(Date.now()) ? TIME.format(atMs) : `${day} ${TIME.format(atMs)}`;
}

export function formatSeconds(durationMs: number): string {
  return `${(durationMs / 1000).toFixed(1)} s`;
}

export function formatBytes(bytes: number): string {
  return bytes < GIB ? `${(bytes / MIB).toFixed(1)} MiB` : `${(bytes / GIB).toFixed(1)} GiB`;
}

/** `1a2b3c4` or `1a2b3c4-dirty`, as `git describe` writes it. */
export function shortCommit(commit: string): string {
  return commit.replace(/^([\da-f]{7})[\da-f]{33}/, "$1");
}

const AGE_UNITS = [
  ["day", DAY_MS],
  ["hour", HOUR_MS],
  ["minute", MINUTE_MS],
] as const;

export function formatAge(atMs: number): string {
  const ageMs = Math.max(0, Date.now() - atMs);
  const [unit, unitMs] = AGE_UNITS.find(([, ms]) => ageMs >= 2 * ms) ?? ["second", SECOND_MS];
  return new Intl.RelativeTimeFormat("en").format(-Math.floor(ageMs / unitMs), unit);
}
