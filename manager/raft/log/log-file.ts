/**
 * The write-ahead log of one member. Entries and hard state are appended to segments. Everything
 * queued while a sync runs goes into the next write, so there is one fdatasync per batch, whatever
 * the number of callers. An entry with an existing index replaces that entry and all after it.
 *
 * - `append` resolves once durable. If it rejects with StorageFullError, nothing was written and
 *   nothing will be.
 * - Any other failure of a write or sync is final (`onFatal`) and never retried.
 */
import { setImmediate as nextTurn } from "node:timers/promises";

import { assert } from "../../../shared/errors/assert.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { Entry, HardState } from "../core/message.js";
import { type Disk, isDiskFull } from "../disk.js";
import type { DiskEncryption } from "../encryption/disk-encryption.js";
import { StorageFailedError, StorageFullError } from "../files/log-errors.js";
import { batchBytes } from "./core/batch.js";
import { type LogRecord, MAX_PAYLOAD_BYTES, recordBytes } from "./core/record.js";
import { SEGMENT_SIZES, type SegmentSizes } from "./segment.js";
import { SegmentChain } from "./segment-chain.js";

export interface LogFileOptions {
  readonly disk: Disk;
  readonly folder: string;
  readonly encryption: DiskEncryption;
  readonly logger: Logger;
  /** The log can no longer be written: the process must exit. Called at most once. */
  readonly onFatal: (error: StorageFailedError) => void;
  readonly sizes?: SegmentSizes;
}

export interface AppendRequest {
  /** A snapshot replaces the whole log, which continues after its index. */
  readonly reset?: { readonly index: number; readonly term: number };
  /**
   * Consecutive, the first at most one after the last entry. They replace existing entries from the
   * first index on.
   */
  readonly entries?: readonly Entry[];
  readonly hardState?: HardState;
}

interface Append {
  /** The batch with this append is written to a new segment. */
  readonly beginsSegment?: boolean;
  readonly records: readonly LogRecord[];
  readonly bytes: number;
  readonly done: () => void;
  readonly failed: (error: Error) => void;
}

/**
 * Maximum size of a batch: a larger one would lengthen the sync, and with it the wait of every
 * caller.
 */
const MAX_BATCH_BYTES = 4 * 1024 * 1024;

export class LogFile {
  readonly #options: LogFileOptions;
  readonly #chain: SegmentChain;
  /** The callers bound this queue, because they limit the proposals and messages in flight. */
  readonly #queue: Append[] = [];
  #queuedLastIndex: number;
  #writing: Promise<void> | undefined;
  #full = false;
  #closed = false;
  #failure: StorageFailedError | undefined;

  /**
   * Recovers the log in the folder, or creates a new one.
   * @throws DamagedLogError, MissingKeyError
   */
  static async open(options: LogFileOptions): Promise<LogFile> {
    const { sizes = SEGMENT_SIZES } = options;
    return new LogFile(options, await SegmentChain.open({ ...options, sizes }));
  }

  private constructor(options: LogFileOptions, chain: SegmentChain) {
    this.#options = options;
    this.#chain = chain;
    this.#queuedLastIndex = chain.entries.lastIndex;
  }

  /** The hard state that is durable on disk. */
  get hardState(): HardState {
    return this.#chain.hardState;
  }

  get firstIndex(): number {
    return this.#chain.entries.firstIndex;
  }

  /** Size on disk, including entries that are no longer needed. */
  get bytes(): number {
    return this.#chain.bytes;
  }

  /** The last durable entry; `firstIndex - 1` if there is none. */
  get lastIndex(): number {
    return this.#chain.entries.lastIndex;
  }

  /** @returns undefined outside of [firstIndex - 1, lastIndex], and for compacted entries. */
  term(index: number): number | undefined {
    return this.#chain.entries.term(index);
  }

  /**
   * Resolves once durable. Appends become durable in the order of the calls.
   * @throws StorageFullError no part of this append, or of any queued with it, was written.
   * @throws StorageFailedError the content of the disk is unknown.
   */
  append(request: AppendRequest): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    assert(!this.#closed, "append to a closed log");
    const records = this.#toRecords(request);
    if (records.length === 0) return Promise.resolve();
    return this.#enqueue({ records, bytes: batchBytes(records) });
  }

  /**
   * Starts a new segment, which is encrypted with the newest key.
   * @returns the index of the last entry that earlier segments may hold.
   * @throws StorageFullError, StorageFailedError
   */
  async beginSegment(): Promise<number> {
    if (this.#failure !== undefined) throw this.#failure;
    assert(!this.#closed, "a new segment for a closed log");
    const lastIndex = this.#queuedLastIndex;
    await this.#enqueue({ beginsSegment: true, records: [], bytes: 0 });
    return lastIndex;
  }

  /** Whether all segments are encrypted with the newest key. */
  isCurrent(): Promise<boolean> {
    return this.#chain.isCurrent();
  }

  /**
   * Entries in [from, to): at least one, and as many as fit into `maxBytes` on disk.
   * @throws DamagedLogError
   */
  read(from: number, to: number, maxBytes: number): Promise<Entry[]> {
    return this.#chain.read({ from, to, maxBytes });
  }

  /**
   * Removes the segments that hold no entry after `index`. Calls must not overlap.
   * @throws StorageFailedError which is final: continuing could leave a gap in the log.
   */
  async truncatePrefix(index: number): Promise<void> {
    for (let removed = true; removed;) {
      if (this.#failure !== undefined) throw this.#failure;
      try {
        removed = await this.#chain.removeOldest(index);
      } catch (cause) {
        throw this.#fail("remove the oldest segment of the log", cause);
      }
    }
  }

  /** Writes all queued appends, then closes. */
  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    await this.#writing;
    if (this.#failure === undefined) {
      await this.#writeSyncMarker();
      await this.#chain.sync().catch((cause: unknown) => this.#fail("sync the log", cause));
    }
    await this.#chain.close();
  }

  #enqueue(append: Omit<Append, "done" | "failed">): Promise<void> {
    return new Promise((done, failed) => {
      this.#queue.push({ ...append, done, failed });
      this.#writing ??= this.#drain();
    });
  }

  #toRecords({ reset, entries = [], hardState }: AppendRequest): LogRecord[] {
    const records: LogRecord[] = [];
    if (reset !== undefined) {
      records.push({ kind: "reset", ...reset });
      this.#queuedLastIndex = reset.index;
    }
    for (const [i, entry] of entries.entries()) {
      const contiguous = i > 0 ? this.#queuedLastIndex + 1 === entry.index : true;
      assert(contiguous && entry.index <= this.#queuedLastIndex + 1, `gap before ${entry.index}`);
      const record = { kind: "entry", entry } as const;
      assert(recordBytes(record) <= MAX_PAYLOAD_BYTES, `entry ${entry.index} is too large`);
      records.push(record);
      this.#queuedLastIndex = entry.index;
    }
    if (hardState !== undefined) records.push({ kind: "hard-state", hardState });
    return records;
  }

  async #drain(): Promise<void> {
    while (this.#failure === undefined) {
      if (this.#queue.length > 0) {
        await this.#writeBatch(this.#takeBatch());
        continue;
      }
      // A caller that appends one entry at a time continues within this turn.
      await nextTurn();
      if (this.#queue.length === 0) await this.#writeSyncMarker();
      if (this.#queue.length === 0) break;
    }
    this.#writing = undefined;
  }

  #takeBatch(): Append[] {
    let bytes = 0;
    const tooMuch = this.#queue.findIndex((append) => (bytes += append.bytes) > MAX_BATCH_BYTES);
    return this.#queue.splice(0, tooMuch === -1 ? this.#queue.length : Math.max(1, tooMuch));
  }

  async #writeBatch(batch: readonly Append[]): Promise<void> {
    const records = batch.flatMap((append) => append.records);
    try {
      if (batch.some(({ beginsSegment }) => beginsSegment === true)) await this.#chain.roll();
      if (records.length > 0) await this.#chain.append(records);
    } catch (error) {
      const reason = await this.#writeFailed(batchBytes(records), error);
      this.#queuedLastIndex = this.lastIndex;
      // Appends queued behind this batch depend on it.
      for (const append of [...batch, ...this.#queue.splice(0)]) append.failed(reason);
      return;
    }
    if (this.#full) this.#options.logger.info({}, "there is space for the log again");
    this.#full = false;
    for (const append of batch) append.done();
  }

  async #writeSyncMarker(): Promise<void> {
    if (this.#failure !== undefined) return;
    try {
      await this.#chain.writeSyncMarker();
    } catch (error) {
      await this.#writeFailed(0, error);
    }
  }

  /**
   * Handles a failed write. After a full disk no part of it may remain, so that a later one can
   * succeed.
   */
  async #writeFailed(neededBytes: number, cause: unknown): Promise<Error> {
    if (!isDiskFull(cause)) return this.#fail("write the log", cause);
    const { disk, folder, logger } = this.#options;
    try {
      await this.#chain.cutBack();
      const bytes = { needed: neededBytes, free: await disk.freeBytes(folder) };
      if (!this.#full)
        logger.error({ folder, ...bytes }, "the disk is full: no space left for the log");
      this.#full = true;
      return new StorageFullError(folder, bytes, cause);
    } catch (error) {
      return this.#fail("remove an unfinished write from the log", error);
    }
  }

  #fail(what: string, cause: unknown): StorageFailedError {
    if (this.#failure !== undefined) return this.#failure;
    const error = cause instanceof StorageFailedError ? cause : new StorageFailedError(what, cause);
    this.#failure = error;
    for (const append of this.#queue.splice(0)) append.failed(error);
    this.#options.onFatal(error);
    return error;
  }
}
