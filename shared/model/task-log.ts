/** The output of a task, as its engine has recorded it. */
import { SECOND_MS } from "../core/time.js";
import type { ServiceId, TaskId } from "./ids.js";

export interface LogOptions {
  /** Continue until the task ends. */
  readonly follow: boolean;
  /** There is at least one stream. */
  readonly streams: readonly LogStream[];
  /** Number of lines from the end; absent: all. */
  readonly tail?: number;
  /** Seconds since 1970 with up to nine decimals: a number would lose the last ones. */
  readonly since?: string;
  /** Continue after the lines that came with this cursor; `tail` and `since` have no effect then. */
  readonly cursor?: string;
}

/**
 * The agent applies these filters to what the engine returns. If one of them is set, `tail` counts
 * the matching lines.
 */
export interface FilteredLogOptions extends LogOptions {
  /** The time of the last line, in the form of `since`. It cannot be combined with `follow`. */
  readonly until?: string;
  /** See `parseLogPattern`. */
  readonly grep?: string;
}

export type LogStream = "stdout" | "stderr";

export interface LogLine {
  readonly stream: LogStream;
  /** RFC 3339 with nine decimals, UTC. */
  readonly time: string;
  /** The attributes that the engine's log driver adds: `key=value,key=value`, both URL-encoded. */
  readonly attributes: string;
  /** Ends with a line feed, except for parts of a line that the engine has split. */
  readonly text: Uint8Array;
}

export interface LogLines {
  readonly lines: readonly LogLine[];
  /** Position after these lines, in a format of the engine. */
  readonly cursor: string;
}

/** What a host knows of a task that the store has forgotten. */
export interface EarlierTask {
  readonly serviceId: ServiceId;
  readonly serviceName: string;
  /** The slot is 0 for a service with one task per node. */
  readonly slot: number;
}

/** Consecutive lines of one task. */
export interface TaskLines {
  readonly taskId: TaskId;
  readonly earlier?: EarlierTask;
  readonly lines: readonly LogLine[];
}

/** Selects among the logs that a host keeps. */
export interface EarlierSelection {
  /** The name or the id of a service, or the id of a task, which may be shortened as in `service ps`. */
  readonly reference: string;
  readonly slot?: number;
}

export function hasFilters({ grep, until }: FilteredLogOptions): boolean {
  return grep !== undefined || until !== undefined;
}

const IGNORE_CASE = "(?i)";

/**
 * @param pattern a regular expression of JavaScript, which may begin with `(?i)` to ignore case
 * @throws SyntaxError
 */
export function parseLogPattern(pattern: string): RegExp {
  if (pattern.startsWith(IGNORE_CASE)) return new RegExp(pattern.slice(IGNORE_CASE.length), "i");
  return new RegExp(pattern);
}

/** Later years have five digits, and would not compare as text. */
const LAST_MS = Date.UTC(9999, 0);

/** Converts `since` or `until` to the form of a line's time. */
export function lineTime(unixSeconds: string): string {
  const [seconds = "", decimals = ""] = unixSeconds.split(".");
  const time = new Date(Math.min(Number(seconds) * SECOND_MS, LAST_MS)).toISOString();
  return time.replace("000Z", `${decimals.padEnd(9, "0")}Z`);
}

export function textBytes(lines: readonly LogLine[]): number {
  return lines.reduce((sum, { text }) => sum + text.length, 0);
}
