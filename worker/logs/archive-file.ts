/**
 * The file with the log of one ended task: the length of its header in four bytes, the header as JSON,
 * and blocks of lines that are compressed one by one. A reader skips the blocks that it does not need.
 * Its cursors are those of the task's engine, so a reader continues here when the container is gone.
 */
import { type FileHandle, open } from "node:fs/promises";
import { promisify } from "node:util";
import { gunzip, gzip } from "node:zlib";

import { KIB } from "../../shared/core/bytes.js";
import { frameHeader } from "../../shared/docker-api/stream-frame.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import {
  lineTime,
  type LogLine,
  type LogLines,
  type LogOptions,
  textBytes,
} from "../../shared/model/task-log.js";
import { FrameParser } from "../engine/docker/log-entries.js";
import { groupLines } from "../engine/log-groups.js";
import { advance, formatCursor, parseCursor, unreadAfter } from "../engine/log-position.js";
import type { KeptLog } from "./core/retention.js";

const FORMAT = 1;
const LENGTH_BYTES = 4;
/** The size of a block before compression. A reader has one block in memory. */
const BLOCK_BYTES = 128 * KIB;

interface Block {
  readonly bytes: number;
  readonly lineCount: number;
  readonly firstTime: string;
  readonly lastTime: string;
  /** The engine's cursor after the last line. The cursors of processes are numbers of bytes. */
  readonly cursor: string;
}

interface Header {
  readonly format: number;
  readonly task: Omit<KeptLog, "fileBytes" | "firstTime">;
  readonly blocks: readonly Block[];
}

export interface ArchiveFile {
  readonly log: KeptLog;
  readonly content: readonly Buffer[];
}

/** Builds a file in memory, from the newest lines that fit into a limit. */
export class ArchiveFileBuilder {
  readonly #limitBytes: number;
  readonly #blocks: { readonly block: Block; readonly data: Buffer }[] = [];
  #compressedBytes = 0;
  #frames: Uint8Array[] = [];
  #open: Block | undefined;

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
  }

  async add({ cursor, lines }: LogLines): Promise<void> {
    for (const { attributes, stream, text, time } of lines) {
      const prefix = Buffer.from(`${time} ${attributes} `);
      const length = prefix.length + text.length;
      this.#frames.push(frameHeader(stream, length), prefix, text);
      const { bytes = 0, firstTime = time, lineCount = 0 } = this.#open ?? {};
      this.#open = {
        bytes: bytes + length,
        lineCount: lineCount + 1,
        firstTime,
        lastTime: time,
        cursor,
      };
    }
    if ((this.#open?.bytes ?? 0) >= Math.min(BLOCK_BYTES, this.#limitBytes))
      await this.#closeBlock();
  }

  async build({ fileBytes: _bytes, ...task }: KeptLog): Promise<ArchiveFile> {
    await this.#closeBlock();
    const header = { format: FORMAT, task, blocks: this.#blocks.map(({ block }) => block) };
    const json = Buffer.from(JSON.stringify(header));
    const length = Buffer.alloc(LENGTH_BYTES);
    length.writeUInt32BE(json.length);
    return {
      log: logOf(header, LENGTH_BYTES + json.length + this.#compressedBytes),
      content: [length, json, ...this.#blocks.map(({ data }) => data)],
    };
  }

  async #closeBlock(): Promise<void> {
    if (this.#open === undefined) return;
    const data = await promisify(gzip)(Buffer.concat(this.#frames));
    this.#blocks.push({ block: { ...this.#open, bytes: data.length }, data });
    this.#compressedBytes += data.length;
    this.#frames = [];
    this.#open = undefined;
    while (this.#compressedBytes > this.#limitBytes && this.#blocks.length > 1)
      this.#compressedBytes -= this.#blocks.shift()?.data.length ?? 0;
  }
}

/** @throws Error the file is damaged, or has another format */
export async function describeArchiveFile(path: string): Promise<KeptLog> {
  await using file = await open(path);
  const { header, size } = await readHeader(file);
  return logOf(header, size);
}

/** A file that was removed meanwhile has no lines. @throws FailedPreconditionError */
export async function* readArchiveFile(path: string, options: LogOptions): AsyncIterable<LogLines> {
  try {
    await using file = await open(path);
    const { header, blocksAt } = await readHeader(file);
    const { cursor, streams } = options;
    const blocks = readBlocks(file, header.blocks, blocksAt, cursor === undefined ? options : {});
    const isProcess = /^\d+$/.test(header.blocks[0]?.cursor ?? "");
    if (!isProcess) yield* withTimeCursors(blocks, options);
    else if (streams.includes("stdout")) yield* withByteCursors(blocks, Number(cursor ?? 0));
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    if (code === "ENOENT") return;
    throw new FailedPreconditionError(`cannot read ${path}: ${message}`, { cause });
  }
}

function logOf({ blocks: [first], task }: Header, fileBytes: number): KeptLog {
  return { ...task, fileBytes, ...(first && { firstTime: first.firstTime }) };
}

async function readHeader(
  file: FileHandle,
): Promise<{ header: Header; blocksAt: number; size: number }> {
  const { size } = await file.stat();
  const length = (await readAt(file, 0, LENGTH_BYTES)).readUInt32BE();
  const blocksAt = LENGTH_BYTES + length;
  if (blocksAt > size) throw new Error("the header is incomplete");
  const header = JSON.parse((await readAt(file, LENGTH_BYTES, length)).toString()) as Header;
  if (header.format !== FORMAT) throw new Error(`the format ${header.format} is unknown`);
  if (header.blocks.reduce((end, { bytes }) => end + bytes, blocksAt) !== size)
    throw new Error("the file is incomplete");
  return { header, blocksAt, size };
}

async function readAt(file: FileHandle, offset: number, bytes: number): Promise<Buffer> {
  return (await file.read(Buffer.alloc(bytes), 0, bytes, offset)).buffer;
}

async function* readBlocks(
  file: FileHandle,
  blocks: readonly Block[],
  blocksAt: number,
  { since = "0", tail = Infinity }: Pick<LogOptions, "since" | "tail">,
): AsyncIterable<LogLines> {
  const sinceTime = lineTime(since);
  let linesToSkip = blocks.reduce((sum, { lineCount }) => sum + lineCount, 0) - tail;
  let offset = blocksAt;
  for (const { bytes, cursor, lastTime, lineCount } of blocks) {
    if (linesToSkip < lineCount && lastTime >= sinceTime) {
      const frames = await promisify(gunzip)(await readAt(file, offset, bytes));
      const lines = new FrameParser().push(frames).slice(Math.max(0, linesToSkip));
      yield { lines: lines.filter(({ time }) => time >= sinceTime), cursor };
    }
    linesToSkip -= lineCount;
    offset += bytes;
  }
}

async function* withTimeCursors(
  blocks: AsyncIterable<LogLines>,
  { cursor, streams }: LogOptions,
): AsyncIterable<LogLines> {
  let position = cursor === undefined ? undefined : parseCursor(cursor);
  const sinceTime = position?.time ?? "";
  const isUnread = unreadAfter(position);
  const isWanted = (line: LogLine): boolean =>
    streams.includes(line.stream) && line.time >= sinceTime && isUnread(line);
  for await (const block of blocks) {
    for (const lines of groupLines(block.lines.filter(isWanted))) {
      position = advance(position, lines);
      yield { lines, cursor: formatCursor(position) };
    }
  }
}

async function* withByteCursors(
  blocks: AsyncIterable<LogLines>,
  bytesRead: number,
): AsyncIterable<LogLines> {
  for await (const block of blocks) {
    let position = Number(block.cursor) - textBytes(block.lines);
    for (const group of groupLines(block.lines)) {
      const lines: LogLine[] = [];
      for (const line of group) {
        position += line.text.length;
        if (position > bytesRead) lines.push(line);
      }
      if (lines.length > 0) yield { lines, cursor: String(position) };
    }
  }
}
