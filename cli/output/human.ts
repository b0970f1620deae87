/** Formats values for humans as Docker does: ages, sizes, shortened texts, natural order. */
import { inLargestUnit } from "../../shared/core/bytes.js";
import { HOUR_MS, MINUTE_MS, NS_PER_MS, SECOND_MS } from "../../shared/core/time.js";

const SHORT_ID_LENGTH = 12;
const SIZE_DIGITS = 4;

/**
 * `About a minute`, `5 hours`. A unit is used up to two of the next larger one (47 hours, then 2
 * days).
 */
export function humanDuration(durationMs: number): string {
  const seconds = Math.trunc(durationMs / SECOND_MS);
  if (seconds < 1) return "Less than a second";
  if (seconds === 1) return "1 second";
  if (seconds < 60) return `${seconds} seconds`;
  const minutes = Math.trunc(durationMs / MINUTE_MS);
  if (minutes === 1) return "About a minute";
  if (minutes < 60) return `${minutes} minutes`;
  const hours = Math.round(durationMs / HOUR_MS);
  if (hours === 1) return "About an hour";
  if (hours < 48) return `${hours} hours`;
  const days = hours / 24;
  if (days < 14) return `${Math.trunc(days)} days`;
  if (days < 60) return `${Math.trunc(days / 7)} weeks`;
  if (days < 2 * 365) return `${Math.trunc(days / 30)} months`;
  return `${Math.trunc(Math.trunc(durationMs / HOUR_MS) / 24 / 365)} years`;
}

export function humanDurationNs(durationNs: number): string {
  return humanDuration(durationNs / NS_PER_MS);
}

/** `64MiB`, `1.953GiB`: four significant digits, binary units. */
export function humanSize(bytes: number): string {
  const { size, unit } = inLargestUnit(bytes);
  return `${Number(size.toPrecision(SIZE_DIGITS))}${unit}`;
}

export function shortId(id: string): string {
  return id.slice(0, SHORT_ID_LENGTH);
}

/** Truncates to `width` characters, including a final `…`. */
export function ellipsis(text: string, width: number): string {
  const characters = Array.from(text);
  return characters.length <= width ? text : `${characters.slice(0, width - 1).join("")}…`;
}

/** `replicated job` → `Replicated job`. */
export function capitalized(text: string): string {
  return text.slice(0, 1).toUpperCase() + text.slice(1).toLowerCase();
}

/** Natural order: `web.2` before `web.10`. */
export function compareNaturally(a: string, b: string): number {
  const left = a.match(/\d+|\D+/g) ?? [];
  const right = b.match(/\d+|\D+/g) ?? [];
  for (const [index, part] of left.entries()) {
    const other = right[index];
    if (other === undefined) return 1;
    const difference = compareParts(part, other);
    if (difference !== 0) return difference;
  }
  return left.length - right.length;
}

function compareParts(a: string, b: string): number {
  const byNumber = /^\d/.test(a) && /^\d/.test(b) ? Number(a) - Number(b) : 0;
  if (byNumber !== 0) return byNumber;
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

/**
 * The image name for tables: `nginx:1.27@sha256:…` → `nginx:1.27`, `docker.io/library/nginx:1` →
 * `nginx:1`.
 */
export function shortImage(image: string): string {
  const tagged = /^([^@]*\/)?[^/:@]+:[^/@]+(?=@|$)/.exec(image)?.[0];
  if (tagged === undefined) return image;
  return tagged.replace(/^(index\.)?docker\.io\//, "").replace(/^library\/(?=[^/]+$)/, "");
}

/** Go's time format, as Docker prints it: `2026-01-01 10:00:00.5 +0000 Utc`. */
export function goTimestamp(timestamp: string): string {
  const [, date = timestamp, time = "", fraction = ""] =
    /^(\d{4}-\d\d-\d\d)T(\d\d:\d\d:\d\d)(\.\d+)?Z$/.exec(timestamp) ?? [];
  const digits = fraction.replace(/\.?0+$/, "");
  return time === "" ? date : `${date} ${time}${digits} +0000 utc`;
}
