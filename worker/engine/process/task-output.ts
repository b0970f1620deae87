/**
 * What a task has written: the newest part, in a current and a previous file. Positions count from
 * the task's first byte, so that a reader can continue after a truncation.
 */
import { type FileHandle, open, stat, writeFile } from "node:fs/promises";

import { Limiter } from "../../../shared/async/limiter.js";
import { readFileIfExists } from "../../../shared/durable-file.js";
import { retryOnHostError } from "./host-errors.js";

/** Largest part that is read at once; longer lines are split. */
export const OUTPUT_CHUNK_BYTES = 64 * 1024;

export interface OutputChunk {
  /** Empty at the end of the output. */
  readonly data: Buffer;
  /** The position of the first byte; later than requested if that part is no longer kept. */
  readonly position: number;
  /** The time of the last write, on the wall clock. */
  readonly writtenAtMs: number;
}

const NEVER_ABORTED = new AbortController().signal;

/** A reader must not see an output while it is being truncated. */
const lock = new Limiter(1);

/**
 * Limits the output to `limitBytes`, half of it in the current file and half in the previous one.
 * The file is copied and truncated, not renamed, because the task keeps it open; output written in
 * between is lost.
 */
export function truncateOutput(path: string, limitBytes: number): Promise<void> {
  return lock.run(async () => {
    const sizeBytes = (await stat(path).catch(() => undefined))?.size ?? 0;
    const keptBytes = Math.floor(limitBytes / 2);
    if (sizeBytes <= keptBytes) return;
    const position = await currentPosition(path);
    const file = await open(path, "r+");
    try {
      const kept = await readPart(file, sizeBytes - keptBytes, keptBytes);
      await writeFile(previousFile(path), kept, { mode: 0o600 });
      await writeFile(positionFile(path), String(position + sizeBytes));
      await file.truncate(0);
    } finally {
      await file.close();
    }
  }, NEVER_ABORTED);
}

/** Keeps the current file open, to read its end even if the task is removed meanwhile. */
export class OutputReader {
  readonly #path: string;
  #file: FileHandle | undefined;
  #currentPosition = 0;

  constructor(path: string) {
    this.#path = path;
  }

  /** @throws EngineUnavailableError */
  read(position: number): Promise<OutputChunk> {
    return retryOnHostError(lock.run(() => this.#read(position), NEVER_ABORTED));
  }

  async close(): Promise<void> {
    await this.#file?.close();
  }

  async #read(requested: number): Promise<OutputChunk> {
    this.#file ??= await openIfExists(this.#path);
    if (this.#file === undefined) return { data: NOTHING, position: requested, writtenAtMs: 0 };
    const { mtimeMs: writtenAtMs, size } = await this.#file.stat();
    this.#currentPosition = Math.max(this.#currentPosition, await currentPosition(this.#path));
    if (requested < this.#currentPosition) {
      const previous = await this.#readPrevious(requested);
      if (previous.data.length > 0) {
        // A line may continue in the current file.
        const next = await readPart(this.#file, 0, OUTPUT_CHUNK_BYTES - previous.data.length);
        const data = Buffer.concat([previous.data, next]);
        return { data, position: previous.position, writtenAtMs };
      }
    }
    const position = Math.max(requested, this.#currentPosition);
    const offset = position - this.#currentPosition;
    const bytes = Math.min(OUTPUT_CHUNK_BYTES, size - offset);
    const data = bytes > 0 ? await readPart(this.#file, offset, bytes) : NOTHING;
    return { data, position, writtenAtMs };
  }

  async #readPrevious(requested: number): Promise<Pick<OutputChunk, "data" | "position">> {
    const file = await openIfExists(previousFile(this.#path));
    if (file === undefined) return { data: NOTHING, position: requested };
    try {
      const first = this.#currentPosition - (await file.stat()).size;
      const position = Math.max(requested, first);
      return { data: await readPart(file, position - first, OUTPUT_CHUNK_BYTES), position };
    } finally {
      await file.close();
    }
  }
}

const NOTHING = Buffer.alloc(0);

function previousFile(path: string): string {
  return `${path}.1`;
}

function positionFile(path: string): string {
  return `${path}.position`;
}

/** Position of the first byte of the current file. */
async function currentPosition(path: string): Promise<number> {
  return Number((await readFileIfExists(positionFile(path))) ?? 0);
}

async function openIfExists(path: string): Promise<FileHandle | undefined> {
  try {
    return await open(path, "r");
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw cause;
  }
}

async function readPart(file: FileHandle, offset: number, maxBytes: number): Promise<Buffer> {
  const { buffer, bytesRead } = await file.read(Buffer.alloc(maxBytes), 0, maxBytes, offset);
  return buffer.subarray(0, bytesRead);
}
