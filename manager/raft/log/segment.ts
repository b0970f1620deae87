/**
 * One file of the log, open for appending. It grows by zeros ahead of the records, so that most
 * syncs need not write a new file size (measured on ext4: 0.16 ms instead of 0.28 ms).
 */
import type { FileCipher } from "../../../shared/ports/file-cipher.js";
import type { HardState } from "../core/message.js";
import { type Disk, type DiskFile, isDiskFull } from "../disk.js";
import type { DiskEncryption } from "../encryption/disk-encryption.js";
import { StorageFailedError } from "../files/log-errors.js";
import { batchBytes, encodeBatch, type EncodedBatch } from "./core/batch.js";
import type { LogRecord } from "./core/record.js";
import { encodeSegmentHeader, type SegmentHeader, segmentName } from "./core/segment-header.js";

export interface SegmentSizes {
  /**
   * A segment is full when the next batch would make it longer. Compaction removes whole segments.
   */
  readonly segmentBytes: number;
  /** A file grows by this much at a time. */
  readonly growBytes: number;
}

export const SEGMENT_SIZES: SegmentSizes = {
  // A segment holds about 50,000 entries. That makes a few files between two snapshots, and each is
  // read into memory at a restart.
  segmentBytes: 16 * 1024 * 1024,
  // A new file size is synced only once per MiB of log, and the log of a small cluster stays a
  // small file.
  growBytes: 1024 * 1024,
};

/** Zeros written at a time. */
const ZEROS = new Uint8Array(1024 * 1024);

/** Suffix of a segment's name while it is incomplete. */
export const UNFINISHED_SUFFIX = ".tmp";

export interface SegmentIdentity {
  readonly number: number;
  readonly path: string;
  /** Undefined if the records are not encrypted. */
  readonly cipher: FileCipher | undefined;
}

export interface NewSegment {
  readonly folder: string;
  readonly header: Omit<SegmentHeader, "content">;
  readonly encryption: DiskEncryption;
  readonly hardState: HardState;
  readonly growBytes: number;
}

export class Segment {
  readonly number: number;
  readonly path: string;
  /** Undefined if the records are not encrypted. */
  readonly cipher: FileCipher | undefined;
  readonly #file: DiskFile;
  readonly #growBytes: number;
  readonly #disk: Disk;
  #endBytes: number;
  #durableBytes: number;
  #allocatedBytes: number;

  private constructor(
    disk: Disk,
    identity: SegmentIdentity,
    file: DiskFile,
    bytes: { readonly end: number; readonly allocated: number; readonly grow: number },
  ) {
    this.#disk = disk;
    this.number = identity.number;
    this.path = identity.path;
    this.cipher = identity.cipher;
    this.#file = file;
    this.#endBytes = bytes.end;
    this.#durableBytes = bytes.end;
    this.#allocatedBytes = bytes.allocated;
    this.#growBytes = bytes.grow;
  }

  /**
   * Creates a segment with the hard state as its first record, so that older segments can be
   * removed. It gets its final name only once it is durable; an earlier failure leaves at most an
   * unfinished file.
   */
  static async create(disk: Disk, options: NewSegment): Promise<Segment> {
    const { folder, header, encryption, hardState, growBytes } = options;
    const path = `${folder}/${segmentName(header)}`;
    const { start, cipher } = await startOf(header, encryption);
    const file = await disk.open(path + UNFINISHED_SUFFIX, "create");
    const sizes = { end: start.length, allocated: 0, grow: growBytes };
    const segment = new Segment(disk, { number: header.segment, path, cipher }, file, sizes);
    try {
      await segment.#grow(start.length);
      await file.write(0, start);
      await segment.write([{ kind: "hard-state", hardState }]);
      await segment.sync();
      await disk.rename(path + UNFINISHED_SUFFIX, path);
    } catch (error) {
      await file.close();
      if (isDiskFull(error)) await disk.remove(path + UNFINISHED_SUFFIX);
      throw error;
    }
    await syncFolder(disk, folder);
    return segment;
  }

  /** Opens an existing file whose first `end` bytes are durable and valid; only zeros follow. */
  static async resume(
    disk: Disk,
    file: DiskFile,
    identity: SegmentIdentity,
    bytes: { readonly end: number; readonly grow: number },
  ): Promise<Segment> {
    return new Segment(disk, identity, file, { ...bytes, allocated: await file.size() });
  }

  /** Offset of the next batch. */
  get endBytes(): number {
    return this.#endBytes;
  }

  /** Bytes that a batch takes in this segment. */
  batchBytes(records: readonly LogRecord[]): number {
    return batchBytes(records, this.cipher);
  }

  /** Writes a batch at the end; durable only once synced. */
  async write(records: readonly LogRecord[]): Promise<EncodedBatch> {
    const segment = this.number;
    const offset = this.#endBytes;
    const durableBytes = this.#durableBytes;
    const { cipher } = this;
    const batch = encodeBatch(records, { segment, offset, durableBytes, cipher });
    await this.#grow(offset + batch.bytes.length);
    await this.#file.write(offset, batch.bytes);
    this.#endBytes = offset + batch.bytes.length;
    return batch;
  }

  /** @throws StorageFailedError, also for a full disk: a failed sync is final. */
  async sync(): Promise<void> {
    const end = this.#endBytes;
    try {
      await this.#file.sync();
    } catch (cause) {
      throw new StorageFailedError(`sync ${this.path}`, cause);
    }
    this.#durableBytes = end;
  }

  read(offset: number, length: number): Promise<Uint8Array> {
    return this.#file.read(offset, length);
  }

  /** Durably removes the remains of a failed write after the end. */
  async cutBack(): Promise<void> {
    await this.#file.truncate(this.#endBytes);
    this.#allocatedBytes = this.#endBytes;
    await this.sync();
  }

  /** Durably removes the file. */
  async discard(): Promise<void> {
    await this.#file.close();
    await this.#disk.remove(this.path);
    await syncFolder(this.#disk, this.path.slice(0, this.path.lastIndexOf("/")));
  }

  close(): Promise<void> {
    return this.#file.close();
  }

  async #grow(neededBytes: number): Promise<void> {
    while (this.#allocatedBytes < neededBytes) {
      const at = this.#allocatedBytes;
      // The file grows up to a multiple of the step, wherever the file ended before.
      const length = Math.min(this.#growBytes - (at % this.#growBytes), ZEROS.length);
      await this.#file.write(at, ZEROS.subarray(0, length));
      this.#allocatedBytes = at + length;
    }
  }
}

async function startOf(
  header: NewSegment["header"],
  encryption: DiskEncryption,
): Promise<{ readonly start: Uint8Array; readonly cipher: FileCipher | undefined }> {
  if (encryption.required) {
    return await encryption.create(encodeSegmentHeader({ ...header, content: "encrypted" }));
  }
  return { start: encodeSegmentHeader({ ...header, content: "plain" }), cipher: undefined };
}

/** @throws StorageFailedError */
export async function syncFolder(disk: Disk, folder: string): Promise<void> {
  try {
    await disk.syncFolder(folder);
  } catch (cause) {
    throw new StorageFailedError(`sync the directory ${folder}`, cause);
  }
}
