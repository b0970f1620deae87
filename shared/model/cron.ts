/** The times of a cron expression in a time zone. croner computes them, and starts no timer here. */
import { Cron as Croner } from "croner";

import { DAY_MS, SECOND_MS } from "../core/time.js";
import { parseDurationMs } from "./timestamp.js";

export interface Cron {
  /** Five fields, six with the seconds first, a name such as `@daily`, or `@every 1h30m`. */
  readonly expression: string;
  /** A name of the IANA database, such as `Europe/Berlin`. The default is UTC. */
  readonly timeZone?: string;
}

const EVERY = /^@every\s+(.*)$/s;
/**
 * Matches a day field that a star makes unrestricted. A field that begins with croner's `+` does
 * not match, because that already asks for both day fields.
 */
const UNRESTRICTED = /^(?:[^+]*,[*?](?:\/0*1)?|[*?]\/0*1)(?:,|$)/;
const NAMES = ["@hourly", "@daily", "@midnight", "@weekly", "@monthly", "@yearly", "@annually"];
const MAX_INTERVAL_MS = 366 * DAY_MS;
/** Expressions have no field for the year, so any date serves to test whether one ever matches. */
const ANY_DATE_MS = Date.UTC(2026, 0, 1);

/** @returns why `cron` cannot be used, or undefined if it can */
export function cronProblem(cron: Cron): string | undefined {
  if (cron.timeZone !== undefined && !isTimeZone(cron.timeZone))
    return `unknown time zone "${cron.timeZone}": use a name such as Europe/Berlin or UTC`;
  const problem = expressionProblem(cron.expression.trim());
  return problem === undefined ? undefined : `invalid schedule "${cron.expression}": ${problem}`;
}

/**
 * The first time of `cron` that is later than `afterMs`. A time of day comes once on the days when
 * the clocks change: at the change if it is left out, and at its first occurrence if it is repeated.
 * `@every` counts from 1970, so that its times do not depend on when anything was started.
 *
 * @param cron has no `cronProblem`
 */
export function nextTimeMs(cron: Cron, afterMs: number): number | undefined {
  const expression = cron.expression.trim();
  const intervalMs = parseDurationMs(EVERY.exec(expression)?.[1] ?? "");
  if (intervalMs !== undefined) return (Math.floor(afterMs / intervalMs) + 1) * intervalMs;
  const zone = cron.timeZone === undefined ? { utcOffset: 0 } : { timezone: cron.timeZone };
  // `sloppyRanges` allows `5/15`, which swarm-cronjob accepts.
  const times = new Croner(withOpenDays(expression), { ...zone, sloppyRanges: true });
  return times.nextRun(new Date(afterMs))?.getTime();
}

/**
 * Either day field is enough, unless one of them is unrestricted. For swarm-cronjob that is a field with a star
 * anywhere in its list, also with the step 1. croner knows only a plain star at the start, so such a field gets one.
 */
function withOpenDays(expression: string): string {
  const fields = expression.split(/\s+/);
  // The last three fields are the day of the month, the month, and the weekday.
  const days = [fields.length - 3, fields.length - 1];
  return fields
    .map((field, at) => (days.includes(at) && UNRESTRICTED.test(field) ? `*,${field}` : field))
    .join(" ");
}

function expressionProblem(expression: string): string | undefined {
  const interval = EVERY.exec(expression)?.[1];
  if (interval !== undefined) {
    const ms = parseDurationMs(interval) ?? 0;
    return ms > 0 && ms <= MAX_INTERVAL_MS && ms % SECOND_MS === 0
      ? undefined
      : "@every needs a duration of whole seconds, from 1s to a year, such as 90s or 1h30m";
  }
  if (expression.startsWith("@")) {
    return NAMES.includes(expression) ? undefined : `use ${NAMES.join(", ")} or @every DURATION`;
  }
  // croner takes a text with a colon for a single date.
  if (![5, 6].includes(expression.split(/\s+/).length) || expression.includes(":"))
    return 'it needs five fields (minute, hour, day, month, weekday), such as "30 2 * * *", or six with the seconds first';
  try {
    return nextTimeMs({ expression }, ANY_DATE_MS) === undefined ? "no date matches it" : undefined;
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    return error.message.replace(/^Cron\w+: /, "");
  }
}

function isTimeZone(timeZone: string): boolean {
  try {
    new Intl.DateTimeFormat("en-US", { timeZone });
    return true;
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
}
