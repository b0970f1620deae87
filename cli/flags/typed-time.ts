/** A point in the past as people type it, such as `14:32`, `yesterday 9pm` or `2027-01-31 10:00:07+01`. */
import { casual } from "chrono-node/en";

import { DAY_MS, MINUTE_MS, NS_PER_MS } from "../../shared/core/time.js";
import { parseTimestamp } from "../../shared/model/timestamp.js";
import { BadValueError } from "../errors.js";
import { daysAsHours } from "./days-as-hours.js";

const LAST_MS = Date.UTC(9999, 0);
/** A longer text is refused, because the search for words takes quadratic time. */
const LENGTH_MAX = 200;
/** A zone of the tz database, such as Europe/Berlin. */
const NAMED_ZONE = /\s+([a-z]+(?:\/[a-z_-]+)+)$/i;
/** The day comes first in some countries, and the month in others. */
const AMBIGUOUS_DATE = /(?<![\d/.:-])\d{1,2}[/.-]\d{1,2}(?![\d:])/;

/**
 * A time without a zone is in the zone of this machine.
 * @param nowMs wall clock
 * @returns ms since 1970
 * @throws BadValueError
 */
export function typedTimeMs(flag: string, value: string, nowMs: number): number {
  const text = value.trim();
  const refuse = (reason: string): never => {
    throw new BadValueError(`invalid value for --${flag}: "${value}" ${reason}`);
  };
  if (text.length > LENGTH_MAX) refuse("is too long for a time");
  // The forms of Docker take precedence, also with the space that logs and psql print.
  const docker = text
    .replace(/^(\d{4}-\d\d-\d\d) (?=\d\d:)/, "$1T")
    .replace(/(T.*\d) ?([+-]\d\d)$/, "$1$2:00");
  const atNs = parseTimestamp(daysAsHours(docker), nowMs);
  if (atNs !== undefined) return Math.min(Number(atNs / BigInt(NS_PER_MS)), LAST_MS);
  if (AMBIGUOUS_DATE.test(text) && !/\bago$/.test(text))
    refuse("may have the day or the month first: write the date as 2027-01-31");
  const zone = NAMED_ZONE.exec(text)?.[1];
  if (zone !== undefined && !isZone(zone)) refuse("has an unknown time zone");
  const words = text.replace(NAMED_ZONE, "");
  // The text is parsed twice, because the zone's offset at that time may differ from its offset
  // now.
  const firstMs = parseWords(words, nowMs, offsetMinutes(nowMs, zone));
  const atMs = firstMs && parseWords(words, nowMs, offsetMinutes(firstMs, zone));
  return (
    atMs ??
    refuse(
      'is not a time, such as 14:32:07, "yesterday 9pm", "2027-01-31 10:00 UTC" or "10 minutes ago"',
    )
  );
}

/** Shows a time in this machine's zone and in UTC, so that a wrong zone is noticed. */
export function describeTime(atMs: number): string {
  const utc = clockText(atMs);
  const minutes = offsetMinutes(atMs, undefined);
  if (minutes === 0) return `${utc} UTC`;
  const offset = new Date(Math.abs(minutes) * MINUTE_MS).toISOString().slice(11, 16);
  const local = clockText(atMs + minutes * MINUTE_MS);
  return `${local} ${minutes < 0 ? "-" : "+"}${offset} (${utc} UTC)`;
}

function clockText(atMs: number): string {
  return new Date(atMs)
    .toISOString()
    .replace("T", " ")
    .replace(/(?:\.000)?Z/, "");
}

/** Returns undefined unless the whole text is one time of day, or a distance from now. */
function parseWords(text: string, nowMs: number, timezone: number): number | undefined {
  const [result] = casual.parse(text, { instant: new Date(nowMs), timezone });
  if (result?.text !== text || result.end) return undefined;
  const { start } = result;
  if (!start.isCertain("hour") && !/\bago$/.test(text)) return undefined;
  const atMs = start.date().getTime();
  if (atMs <= nowMs || start.isCertain("day")) return atMs;
  // Just after midnight, 23:50 means yesterday. A time in the next 12 hours stays in the future,
  // because it is more likely meant for another zone.
  if (start.isCertain("weekday")) return atMs - 7 * DAY_MS;
  return atMs - nowMs > DAY_MS / 2 ? atMs - DAY_MS : atMs;
}

function offsetMinutes(atMs: number, timeZone: string | undefined): number {
  if (timeZone === undefined) return -new Date(atMs).getTimezoneOffset() || 0;
  const name = new Date(atMs).toLocaleString("en", { timeZone, timeZoneName: "longOffset" });
  const [, sign, hours = "0", minutes = "0"] = /GMT([+-])(\d\d):(\d\d)/.exec(name) ?? [];
  return (sign === "-" ? -1 : 1) * (Number(hours) * 60 + Number(minutes));
}

function isZone(timeZone: string): boolean {
  try {
    return new Intl.DateTimeFormat("en", { timeZone }).resolvedOptions().timeZone !== "";
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
}
