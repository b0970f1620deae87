/**
 * Parses the engine's answer to a request for a container's log with timestamps and details: frames
 * of one entry each, or plain text from a container with a terminal.
 */
import { EngineResponseError } from "../../../shared/engine/engine-client.js";
import type { LogLine, LogStream } from "../../../shared/model/task-log.js";

/** Stream type, three zeros, and the length of the entry. */
const HEADER_BYTES = 8;
const STREAMS: readonly (LogStream | undefined)[] = ["stdout", "stdout", "stderr"];
const LINE_FEED = 0x0a;
const SPACE = 0x20;
/** Older engines write the host's time zone in logs of the driver `local`. */
const TIME = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)\.(\d{1,9})(Z|[+-]\d\d:\d\d)$/;
/** Most log drivers split longer lines into entries of exactly this length. */
const ENTRY_BYTES_MAX = 16 * 1024;
/**
 * Longer entries are refused instead of buffered. Of Docker's log drivers, `local` has the longest, with
 * 1 MB.
 */
const ENTRY_BYTES_LIMIT = 4 * 1024 * 1024;
const ENTRY_START = /^\d{4}-\d\d-\d\dT/;
const ENTRY_START_BYTES = "2026-01-01T".length;

export interface LogParser {
  /** The entries that are complete with this part of the answer. */
  push(chunk: Buffer): readonly LogLine[];
}

export class FrameParser implements LogParser {
  #rest: Buffer = Buffer.alloc(0);

  push(chunk: Buffer): readonly LogLine[] {
    const data = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    const lines: LogLine[] = [];
    let at = 0;
    while (data.length >= at + HEADER_BYTES) {
      const end = at + HEADER_BYTES + checkLength(data.readUInt32BE(at + 4));
      if (end > data.length) break;
      lines.push(lineOf(STREAMS[data[at] ?? 0], data.subarray(at + HEADER_BYTES, end)));
      at = end;
    }
    this.#rest = data.subarray(at);
    return lines;
  }
}

/** Everything that a terminal shows counts as standard output. */
export class TerminalParser implements LogParser {
  #rest: Buffer = Buffer.alloc(0);

  push(chunk: Buffer): readonly LogLine[] {
    const data = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    const lines: LogLine[] = [];
    let at = 0;
    for (let end = entryEnd(data, at); end !== undefined; end = entryEnd(data, at)) {
      lines.push(lineOf("stdout", data.subarray(at, end)));
      at = end;
    }
    this.#rest = data.subarray(at);
    checkLength(this.#rest.length);
    return lines;
  }
}

/** @throws EngineResponseError */
function checkLength(bytes: number): number {
  if (bytes <= ENTRY_BYTES_LIMIT) return bytes;
  throw new EngineResponseError(
    `the log has an entry of ${bytes} bytes, the limit is ${ENTRY_BYTES_LIMIT}`,
    500,
  );
}

/** @returns undefined if the entry at `start` is not complete yet */
function entryEnd(data: Buffer, start: number): number | undefined {
  const lineFeed = data.indexOf(LINE_FEED, start);
  const textStart = data.indexOf(SPACE, data.indexOf(SPACE, start) + 1) + 1;
  const longest = textStart + ENTRY_BYTES_MAX;
  if (textStart > start && (lineFeed < 0 || lineFeed >= longest)) {
    const next = data.toString("latin1", longest, longest + ENTRY_START_BYTES);
    if (ENTRY_START.test(next)) return longest;
  }
  return lineFeed < 0 ? undefined : lineFeed + 1;
}

/**
 * @param entry `TIME ATTRIBUTES TEXT`
 * @throws EngineResponseError the entry is an error message: the engine has already sent its status
 */
function lineOf(stream: LogStream | undefined, entry: Buffer): LogLine {
  const timeEnd = entry.indexOf(SPACE);
  const attributesEnd = entry.indexOf(SPACE, timeEnd + 1);
  const time = utcTime(entry.toString("latin1", 0, Math.max(0, timeEnd)));
  if (stream === undefined || attributesEnd < 0 || time === undefined)
    throw new EngineResponseError(entry.toString().trim(), 500);
  const attributes = entry.toString("utf8", timeEnd + 1, attributesEnd);
  return { stream, time, attributes, text: entry.subarray(attributesEnd + 1) };
}

/** Writes a time with nine decimals, so that times can be compared as text. */
function utcTime(text: string): string | undefined {
  const [, second = "", fraction = "", zone = ""] = TIME.exec(text) ?? [];
  const atMs = Date.parse(`${second}${zone}`);
  if (Number.isNaN(atMs)) return undefined;
  return `${new Date(atMs).toISOString().slice(0, second.length)}.${fraction.padEnd(9, "0")}Z`;
}
