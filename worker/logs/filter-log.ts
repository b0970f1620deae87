/** Applies `until` and `grep` to a log, so that only the matching lines leave the host. */
import { KIB, MIB } from "../../shared/core/bytes.js";
import { InvalidArgumentError } from "../../shared/errors/cluster-error.js";
import {
  type FilteredLogOptions,
  hasFilters,
  lineTime,
  type LogLine,
  type LogLines,
  type LogOptions,
  textBytes,
} from "../../shared/model/task-log.js";
import type { LineMatcher } from "./line-matcher.js";

/** The last matches of a task are in memory until its log is read to the end. */
const TAIL_BYTES_MAX = 8 * MIB;
/** An estimate of the memory that a line takes besides its text. */
const LINE_OVERHEAD_BYTES = 256;
/** Each group costs a round trip to the matcher's thread. */
const MATCHED_GROUP_BYTES = 64 * KIB;
const LINE_FEED = Buffer.from("\n");

export interface UnfilteredLog {
  readonly read: (options: LogOptions) => AsyncIterable<LogLines>;
  readonly matcher: LineMatcher;
  readonly signal: AbortSignal;
}

/** A group without matches has no lines, only its cursor. @throws as `read`; InvalidArgumentError */
export async function* filterLog(
  log: UnfilteredLog,
  options: FilteredLogOptions,
): AsyncIterable<LogLines> {
  const { tail, ...whole } = options;
  if (!hasFilters(options) || tail === undefined || tail === 0 || options.cursor !== undefined) {
    yield* matches(log, options);
    return;
  }
  const { groups, cursor } = await lastLines(matches(log, { ...whole, follow: false }), tail);
  yield* groups;
  if (options.follow) yield* matches(log, { ...whole, ...(cursor !== undefined && { cursor }) });
}

async function* matches(
  { matcher, read, signal }: UnfilteredLog,
  { grep, until, ...options }: FilteredLogOptions,
): AsyncIterable<LogLines> {
  const untilTime = until === undefined ? undefined : lineTime(until);
  const log = grep === undefined || options.follow ? read(options) : inLargeGroups(read(options));
  for await (const group of log) {
    signal.throwIfAborted();
    let { lines } = group;
    if (untilTime !== undefined) {
      lines = lines.filter(({ time }) => time <= untilTime);
      if (lines.length === 0) return;
    }
    if (grep !== undefined) lines = (await matcher.filter(grep, lines, signal)).map(asWholeLine);
    yield { lines, cursor: group.cursor };
  }
}

async function* inLargeGroups(log: AsyncIterable<LogLines>): AsyncIterable<LogLines> {
  let lines: LogLine[] = [];
  let bytes = 0;
  let cursor = "";
  for await (const group of log) {
    lines.push(...group.lines);
    bytes += textBytes(group.lines);
    cursor = group.cursor;
    if (bytes < MATCHED_GROUP_BYTES) continue;
    yield { lines, cursor };
    lines = [];
    bytes = 0;
  }
  if (lines.length > 0) yield { lines, cursor };
}

/** A part of a long line needs a line feed. The copy also frees the buffer with the lines that do not match. */
function asWholeLine(line: LogLine): LogLine {
  const parts = line.text.at(-1) === LINE_FEED[0] ? [line.text] : [line.text, LINE_FEED];
  return { ...line, text: new Uint8Array(Buffer.concat(parts)) };
}

async function lastLines(
  log: AsyncIterable<LogLines>,
  tail: number,
): Promise<{ readonly groups: readonly LogLines[]; readonly cursor: string | undefined }> {
  const groups: LogLines[] = [];
  let cursor: string | undefined;
  let count = 0;
  let bytes = 0;
  for await (const group of log) {
    cursor = group.cursor;
    if (group.lines.length === 0) continue;
    groups.push(group);
    count += group.lines.length;
    bytes += textBytes(group.lines);
    while (count > tail) {
      const oldest = groups.shift() as LogLines;
      const dropped = oldest.lines.slice(0, count - tail);
      const lines = oldest.lines.slice(dropped.length);
      if (lines.length > 0) groups.unshift({ ...oldest, lines });
      count -= dropped.length;
      bytes -= textBytes(dropped);
    }
    if (bytes + count * LINE_OVERHEAD_BYTES > TAIL_BYTES_MAX)
      throw new InvalidArgumentError(
        `the last ${tail} matching lines need too much memory: lower --tail, or leave it out`,
      );
  }
  return { groups, cursor };
}
