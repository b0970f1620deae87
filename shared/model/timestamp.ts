/**
 * Points in time as users write them for `--since`, `--until` and the filter `until`: a duration
 * before now, seconds since 1970, or a date, in the forms that Docker accepts.
 */
import { NS_PER_MS, parseGoDuration, SECOND_MS } from "../core/time.js";

const NS_DIGITS = 9;

const UNIX_SECONDS = /^(?<seconds>\d{1,12})(?:\.(?<fraction>\d{1,9})\d*)?$/;
/** RFC 3339; the time, its parts and the zone may be missing. */
const DATE =
  /^(?<day>\d{4}-\d{2}-\d{2})(?:T(?<hour>\d{2})(?<minute>:\d{2})?(?<second>:\d{2})?(?:\.(?<fraction>\d{1,9})\d*)?)?(?<zone>Z|[+-]\d{2}:\d{2})?$/;

/** A duration in Go's notation, such as `1h30m` or `-5s`; undefined for other texts. */
export function parseDurationMs(text: string): number | undefined {
  const parsed = parseGoDuration(text);
  return "ns" in parsed ? parsed.ns / NS_PER_MS : undefined;
}

/**
 * @param nowMs wall clock
 * @returns ns since 1970, exactly as written, and 0 for earlier times; undefined for other texts
 */
export function parseTimestamp(text: string, nowMs: number): bigint | undefined {
  // `0` is also a duration, but means 1970.
  const unix = UNIX_SECONDS.exec(text)?.groups;
  if (unix !== undefined) return msToNs(Number(unix["seconds"]) * SECOND_MS) + nanoseconds(unix);
  const agoMs = parseDurationMs(text);
  if (agoMs !== undefined) {
    const atMs = nowMs - agoMs;
    return Number.isFinite(atMs) ? msToNs(Math.max(0, atMs)) : undefined;
  }
  const date = DATE.exec(text)?.groups;
  if (date === undefined) return undefined;
  const { day = "", hour = "00", minute = ":00", second = "", zone = "" } = date;
  const atMs = Date.parse(`${day}T${hour}${minute}${second}${zone}`);
  return Number.isNaN(atMs) ? undefined : msToNs(Math.max(0, atMs)) + nanoseconds(date);
}

/** The form in which Docker's clients send it: `1767225600.000000000`. */
export function formatUnixTime(ns: bigint): string {
  const digits = String(ns).padStart(NS_DIGITS + 1, "0");
  return `${digits.slice(0, -NS_DIGITS)}.${digits.slice(-NS_DIGITS)}`;
}

/** RFC 3339 in UTC, in whole seconds: the form of times in messages. */
export function formatUtc(atMs: number): string {
  return new Date(atMs).toISOString().replace(/\.\d+/, "");
}

export function msToNs(ms: number): bigint {
  return BigInt(Math.round(ms)) * BigInt(NS_PER_MS);
}

function nanoseconds({ fraction = "" }: Readonly<Record<string, string | undefined>>): bigint {
  return BigInt(fraction.padEnd(NS_DIGITS, "0"));
}
