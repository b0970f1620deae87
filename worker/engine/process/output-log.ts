/**
 * Reads a task's output as log lines. The process engine records neither streams nor times: all lines
 * count as standard output, written at the last write before they were read.
 */
import type { LogLine, LogLines, LogOptions } from "../../../shared/model/task-log.js";
import type { Clock } from "../../../shared/ports/clock.js";
import { groupLines } from "../log-groups.js";
import { OUTPUT_CHUNK_BYTES, type OutputChunk, OutputReader } from "./task-output.js";

/** A reader looks for new output this often. */
const POLL_MS = 100;
const LINE_FEED = 0x0a;

export interface OutputSource {
  readonly path: string;
  /** Whether the task runs, or is about to start. */
  readonly mayWrite: () => Promise<boolean>;
  readonly clock: Clock;
}

export async function* readOutputLog(
  source: OutputSource,
  options: LogOptions,
  signal: AbortSignal,
): AsyncIterable<LogLines> {
  if (!options.streams.includes("stdout")) return;
  const output = new OutputReader(source.path);
  try {
    yield* readLines(output, source, options, signal);
  } finally {
    await output.close();
  }
}

async function* readLines(
  output: OutputReader,
  { mayWrite, clock }: OutputSource,
  options: LogOptions,
  signal: AbortSignal,
): AsyncIterable<LogLines> {
  let position = await firstPosition(output, options);
  let state: "running" | "ended" = "running";
  for (;;) {
    signal.throwIfAborted();
    const chunk = await output.read(position);
    const texts = completeLines(chunk.data, state);
    if (texts.length > 0) {
      position = chunk.position;
      for (const lines of groupLines(texts.map((text) => lineOf(text, chunk)))) {
        position += lines.reduce((sum, { text }) => sum + text.length, 0);
        if (isSince(chunk, options)) yield { lines, cursor: String(position) };
      }
    } else if (state === "ended") return;
    else if (!(await mayWrite())) state = "ended"; // its last output may be newer than the chunk
    else if (options.follow) await clock.sleep(POLL_MS, signal);
    else return;
  }
}

/** An unfinished line counts once the task has ended, or if it is longer than a chunk. */
function completeLines(data: Buffer, state: "running" | "ended"): Buffer[] {
  const texts: Buffer[] = [];
  let at = 0;
  for (let end = data.indexOf(LINE_FEED); end >= 0; end = data.indexOf(LINE_FEED, at)) {
    texts.push(data.subarray(at, end + 1));
    at = end + 1;
  }
  if (at > 0 || data.length === 0) return texts;
  if (data.length === OUTPUT_CHUNK_BYTES) return [data];
  return state === "ended" ? [Buffer.concat([data, Buffer.from("\n")])] : [];
}

function lineOf(text: Buffer, { writtenAtMs }: OutputChunk): LogLine {
  const time = new Date(writtenAtMs).toISOString().replace("Z", "000000Z");
  return { stream: "stdout", time, attributes: "", text };
}

function isSince({ writtenAtMs }: OutputChunk, { cursor, since }: LogOptions): boolean {
  return cursor !== undefined || since === undefined || writtenAtMs >= Number(since) * 1000;
}

async function firstPosition(output: OutputReader, { cursor, tail }: LogOptions): Promise<number> {
  if (cursor !== undefined) return Number(cursor);
  if (tail === undefined) return 0;
  let lines = 0;
  for await (const _start of lineEnds(output)) lines++;
  let before = lines - tail;
  if (before <= 0) return 0;
  for await (const end of lineEnds(output)) if (--before === 0) return end;
  return 0;
}

/** The position after each line, including a last one without a line feed. */
async function* lineEnds(output: OutputReader): AsyncIterable<number> {
  let next = 0;
  let lineEnd = 0;
  for (;;) {
    const { data, position } = await output.read(next);
    if (data.length === 0) break;
    for (let at = data.indexOf(LINE_FEED); at >= 0; at = data.indexOf(LINE_FEED, at + 1))
      yield (lineEnd = position + at + 1);
    next = position + data.length;
  }
  if (next > lineEnd) yield next;
}
