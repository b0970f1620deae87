/**
 * The segments of a log as one sequence: entries are appended to the last one, and compaction
 * removes whole segments at the front. Tracks the position of each entry; `log-file.ts` handles
 * queueing and failures.
 */
import type { Entry, HardState } from "../core/message.js";
import { isDiskFull } from "../disk.js";
import { groupEntries } from "./core/entry-groups.js";
import type { EntryIndex } from "./core/entry-index.js";
import type { LogState } from "./core/log-state.js";
import type { LogRecord } from "./core/record.js";
import { locate } from "./core/scan-segment.js";
import { type EntryRange, readEntries } from "./read-entries.js";
import { type LogLocation, type RecoveredLog, recoverLog } from "./recover-log.js";
import { Segment } from "./segment.js";

export class SegmentChain {
  readonly #state: LogState;
  readonly #location: LogLocation;
  /** Oldest first; the last one is written to. */
  readonly #segments: Segment[];
  #hasSyncMarker = true;

  /** @throws DamagedLogError */
  static async open(location: LogLocation): Promise<SegmentChain> {
    return new SegmentChain(location, await recoverLog(location));
  }

  private constructor(location: LogLocation, recovered: RecoveredLog) {
    this.#location = location;
    this.#segments = recovered.segments;
    this.#state = recovered.state;
  }

  get entries(): EntryIndex {
    return this.#state.entries;
  }

  /** The hard state that is durable on disk. */
  get hardState(): HardState {
    return this.#state.hardState;
  }

  get bytes(): number {
    return this.#segments.reduce((sum, { endBytes }) => sum + endBytes, 0);
  }

  /**
   * Appends one batch, durable as a whole once resolved. After an error only `cutBack` may follow.
   */
  async append(batch: readonly LogRecord[]): Promise<void> {
    const { encryption, sizes } = this.#location;
    for (const record of batch) {
      if (record.kind === "entry" && record.entry.kind === "data") {
        encryption.checkEntry(record.entry.data);
      }
    }
    const records = encryption.required ? groupEntries(batch) : batch;
    const last = this.#last;
    const fits = last.endBytes + last.batchBytes(records) <= sizes.segmentBytes;
    if (!fits || (encryption.required && last.cipher === undefined)) await this.roll();
    const segment = this.#last;
    const { offsets } = await segment.write(records);
    await segment.sync();
    this.#hasSyncMarker = false;
    records.forEach((record, i) => {
      const offset = offsets[i] as number;
      const endOffset = offsets[i + 1] as number;
      this.#state.apply(segment.number, locate(record, offset, endOffset));
    });
  }

  /** Writes a sync marker after the last batch, without a sync: see `scan-segment.ts`. */
  async writeSyncMarker(): Promise<void> {
    if (this.#hasSyncMarker) return;
    this.#hasSyncMarker = true;
    await this.#last.write([{ kind: "sync-marker" }]);
  }

  sync(): Promise<void> {
    return this.#last.sync();
  }

  /** Durably removes the remains of a failed write. */
  cutBack(): Promise<void> {
    return this.#last.cutBack();
  }

  read(range: EntryRange): Promise<Entry[]> {
    const segment = (number: number): Segment | undefined =>
      this.#segments.find((candidate) => candidate.number === number);
    return readEntries({ entries: this.entries, segment }, range);
  }

  /**
   * Removes the oldest segment if it holds no entry after `index`, but never the last one. One at a
   * time and durably, so that a crash cannot leave a gap between segments.
   * @returns whether a segment was removed.
   */
  async removeOldest(index: number): Promise<boolean> {
    const [oldest, next] = this.#segments;
    if (oldest === undefined || next === undefined) return false;
    const last = this.entries.lastIndexIn(oldest.number);
    if (last !== undefined && last > index) return false;
    if (last !== undefined) this.entries.dropThrough(last);
    this.#segments.shift();
    await oldest.discard();
    return true;
  }

  async close(): Promise<void> {
    for (const segment of this.#segments) await segment.close();
  }

  /** Whether all segments are encrypted with the newest key. */
  async isCurrent(): Promise<boolean> {
    const { encryption } = this.#location;
    const current = this.#segments.map(({ cipher }) => encryption.isCurrent(cipher));
    return (await Promise.all(current)).every(Boolean);
  }

  get #last(): Segment {
    return this.#segments.at(-1) as Segment;
  }

  /**
   * Continues in a new segment. It is durable before the current one refers to it, and empty until
   * then.
   */
  async roll(): Promise<void> {
    const { disk, encryption, folder, sizes } = this.#location;
    const full = this.#last;
    // A sync marker may not be durable, and the next segment's header declares all of this one
    // durable.
    await full.sync();
    const { lastIndex } = this.entries;
    const header = {
      segment: full.number + 1,
      firstIndex: lastIndex + 1,
      previousTerm: this.entries.term(lastIndex) ?? 0,
      previousEndBytes: full.endBytes,
    };
    const { growBytes } = sizes;
    const { hardState } = this;
    const created = { folder, header, encryption, hardState, growBytes };
    const next = await Segment.create(disk, created);
    try {
      await full.write([{ kind: "rolled" }]);
      await full.sync();
    } catch (error) {
      // The log continues in this segment, beyond the end that the header of `next` records.
      if (isDiskFull(error)) await next.discard();
      else await next.close();
      throw error;
    }
    this.#segments.push(next);
  }
}
