/**
 * The snapshots of one member: the newest two, each written atomically (temporary file, sync,
 * rename, sync of the folder). Two, because the log is kept back to the older one: if the newest is
 * damaged on disk, recovery only has to replay more entries.
 */
import { ClusterError, TryAgainError } from "../../../shared/errors/cluster-error.js";
import type { FileCipher } from "../../../shared/ports/file-cipher.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { Membership } from "../core/membership.js";
import { decodeMembership } from "../core/membership-codec.js";
import type { EntryId, SnapshotId } from "../core/message.js";
import type { Disk, DiskFile } from "../disk.js";
import { type DiskEncryption, ENCRYPTION_HEADER_BYTES } from "../encryption/disk-encryption.js";
import { crc32c } from "../files/core/crc32c.js";
import { DamagedLogError, headerError } from "../files/log-errors.js";
import {
  CHUNK_HEADER_BYTES,
  chunkContext,
  decodeChunkHeader,
  parseSnapshotName,
  readSnapshotHeader,
  SNAPSHOT_HEADER_BYTES,
  type SnapshotFile,
  snapshotName,
} from "./core/snapshot-format.js";
import type { Snapshot } from "./snapshot-stream.js";
import { writeSnapshot } from "./snapshot-writer.js";

export interface SnapshotStoreOptions {
  readonly disk: Disk;
  readonly folder: string;
  readonly encryption: DiskEncryption;
  readonly logger: Logger;
}

const KEPT_SNAPSHOTS = 2;
const OWN_UNFINISHED = "snapshot.tmp";
const RECEIVED_UNFINISHED = "received.tmp";

export class SnapshotStore {
  readonly #options: SnapshotStoreOptions;
  /** Oldest first. */
  #kept: SnapshotFile[];
  #additional = 0;
  /** Number of readers by index: a snapshot is not removed while it is read. */
  readonly #reading = new Map<number, number>();

  /** Removes the unfinished files of a crash. */
  static async open(options: SnapshotStoreOptions): Promise<SnapshotStore> {
    const { disk, folder } = options;
    await disk.makeFolder(folder);
    const names = await disk.list(folder);
    for (const unfinished of [OWN_UNFINISHED, RECEIVED_UNFINISHED]) {
      if (names.includes(unfinished)) await disk.remove(`${folder}/${unfinished}`);
    }
    // A killed process may have left a name that is not durable.
    await disk.syncFolder(folder);
    const found = names.map(parseSnapshotName).filter((file) => file !== undefined);
    return new SnapshotStore(
      options,
      found.sort((a, b) => a.index - b.index),
    );
  }

  private constructor(options: SnapshotStoreOptions, kept: SnapshotFile[]) {
    this.#options = options;
    this.#kept = kept;
  }

  /** Oldest first. They may be damaged: see `verify`. */
  get kept(): readonly SnapshotFile[] {
    return this.#kept;
  }

  /**
   * Durable once resolved; removes the oldest snapshots beyond the limit. A failure leaves no
   * trace.
   * @param take called once the file is open, so that no state is frozen in vain.
   */
  async save(take: () => Snapshot): Promise<SnapshotId> {
    const snapshot = await this.#write(OWN_UNFINISHED, take);
    await this.#keep(OWN_UNFINISHED, { ...snapshot, origin: "own" });
    return snapshot;
  }

  /**
   * Writes a snapshot of another member. It is durable then, but counts as kept only once `install`
   * has been called. One at a time.
   */
  async receive(snapshot: Snapshot): Promise<void> {
    await this.#write(RECEIVED_UNFINISHED, () => snapshot);
  }

  /** Installs the snapshot received last, which is `id`. May be repeated if a later step failed. */
  async install(id: EntryId): Promise<void> {
    const { index, term } = id;
    const isThere = (kept: SnapshotFile): boolean =>
      kept.origin === "received" && kept.index === index && kept.term === term;
    if (this.#kept.some(isThere)) return;
    await this.#keep(RECEIVED_UNFINISHED, { ...id, origin: "received" });
  }

  /**
   * Reads and checks the whole snapshot.
   * @throws DamagedLogError; MissingKeyError; UnimplementedError if a later release wrote it.
   */
  async verify(id: SnapshotFile): Promise<void> {
    for await (const _chunk of this.read(id));
  }

  /** @throws DamagedLogError */
  async membershipOf(id: SnapshotFile): Promise<Membership> {
    for await (const first of this.#read(id)) {
      return decodeMembership(new TextDecoder().decode(first));
    }
    throw this.#damaged(id, SNAPSHOT_HEADER_BYTES, "a membership");
  }

  /** The state's chunks. @throws DamagedLogError */
  async *read(id: SnapshotFile): AsyncGenerator<Uint8Array> {
    let isMembership = true;
    for await (const chunk of this.#read(id)) {
      if (!isMembership) yield chunk;
      isMembership = false;
    }
  }

  /** Renames a damaged snapshot, so that it is no longer used but can still be examined. */
  async quarantine(id: SnapshotFile): Promise<void> {
    const { disk, folder } = this.#options;
    this.#kept = this.#kept.filter(({ index }) => index !== id.index);
    await disk.rename(this.pathOf(id), `${this.pathOf(id)}.damaged`);
    await disk.syncFolder(folder);
  }

  /** Whether another member is receiving a snapshot. */
  get isBeingRead(): boolean {
    return this.#reading.size > 0;
  }

  /** Whether all kept snapshots are encrypted with the newest key; a damaged one is not. */
  async areCurrent(): Promise<boolean> {
    const { disk, encryption } = this.#options;
    for (const id of this.#kept) {
      const file = await disk.open(this.pathOf(id), "existing");
      try {
        if (!(await encryption.isCurrent(await this.#open(file, id)))) return false;
      } catch (error) {
        if (error instanceof ClusterError) return false;
        throw error;
      } finally {
        await file.close();
      }
    }
    return true;
  }

  /**
   * Removes every other file, also damaged and unfinished snapshots.
   * @throws TryAgainError a snapshot is being read.
   */
  async removeAllBut({ index, term }: EntryId): Promise<void> {
    if (this.isBeingRead) throw new TryAgainError("a snapshot is being read");
    const { disk, folder } = this.#options;
    const only = { index, term, origin: "own" } as const;
    this.#kept = [only];
    const names = await disk.list(folder);
    for (const name of names) {
      if (name !== snapshotName(only)) await disk.remove(`${folder}/${name}`);
    }
    await disk.syncFolder(folder);
  }

  pathOf(id: SnapshotFile): string {
    return `${this.#options.folder}/${snapshotName(id)}`;
  }

  async *#read(id: SnapshotFile): AsyncGenerator<Uint8Array> {
    const path = this.pathOf(id);
    const file = await this.#options.disk.open(path, "existing");
    this.#reading.set(id.index, (this.#reading.get(id.index) ?? 0) + 1);
    try {
      const cipher = await this.#open(file, id);
      let at = SNAPSHOT_HEADER_BYTES + (cipher === undefined ? 0 : ENCRYPTION_HEADER_BYTES);
      for (let seed = 0; ;) {
        const header = decodeChunkHeader(await file.read(at, CHUNK_HEADER_BYTES), seed);
        if (header === undefined) throw this.#damaged(id, at, "a chunk or the end of the snapshot");
        if (header.kind === "end") break;
        const data = await file.read(at + CHUNK_HEADER_BYTES, header.bytes);
        if (data.length < header.bytes || crc32c(data, 0, data.length, seed) !== header.crc) {
          throw this.#damaged(id, at, `${header.bytes} bytes with the right checksum`);
        }
        const chunk = cipher === undefined ? data : cipher.decrypt(data, chunkContext(at));
        if (chunk === undefined) throw this.#damaged(id, at, "a chunk that was encrypted here");
        yield chunk;
        seed = header.crc;
        at += CHUNK_HEADER_BYTES + header.bytes;
      }
      const size = await file.size();
      if (size !== at + CHUNK_HEADER_BYTES) {
        throw this.#damaged(id, at, "the end of the file after this");
      }
    } finally {
      await file.close();
      const others = (this.#reading.get(id.index) ?? 1) - 1;
      if (others > 0) this.#reading.set(id.index, others);
      else this.#reading.delete(id.index);
    }
  }

  /** @returns undefined if the snapshot is not encrypted. */
  async #open(file: DiskFile, id: SnapshotFile): Promise<FileCipher | undefined> {
    const path = this.pathOf(id);
    const header = readSnapshotHeader(await file.read(0, SNAPSHOT_HEADER_BYTES), id);
    if ("problem" in header) throw headerError(path, header);
    if (header.content === "plain") return undefined;
    return await this.#options.encryption.open(path, file, SNAPSHOT_HEADER_BYTES);
  }

  async #write(name: string, take: () => Snapshot): Promise<SnapshotId> {
    const { disk, encryption, folder } = this.#options;
    const unfinished = `${folder}/${name}`;
    const file = await disk.open(unfinished, "create");
    try {
      const snapshot = take();
      await writeSnapshot(file, snapshot, encryption);
      await file.close();
      const { index, term, membership } = snapshot;
      return { index, term, membership };
    } catch (error) {
      await file.close();
      await disk.remove(unfinished);
      throw error;
    }
  }

  async #keep(unfinished: string, snapshot: SnapshotFile): Promise<void> {
    const { disk, folder } = this.#options;
    const { index, term, origin } = snapshot;
    await disk.rename(`${folder}/${unfinished}`, this.pathOf(snapshot));
    await disk.syncFolder(folder);
    const others = this.#kept.filter((kept) => kept.index !== index || kept.origin !== origin);
    this.#kept = [...others, { index, term, origin }].sort((a, b) => a.index - b.index);
    await this.#removeOldest();
  }

  /** Sets the number of snapshots kept in addition to the newest two. */
  keepAdditional(count: number): void {
    this.#additional = count;
  }

  async #removeOldest(): Promise<void> {
    const { disk, folder } = this.#options;
    while (this.#kept.length > KEPT_SNAPSHOTS + this.#additional) {
      const oldest = this.#kept[0] as SnapshotFile;
      // A snapshot that is still being read stays until the next snapshot is saved.
      if (this.#reading.has(oldest.index)) return;
      this.#kept.shift();
      await disk.remove(this.pathOf(oldest));
      await disk.syncFolder(folder);
    }
  }

  #damaged(id: SnapshotFile, offset: number, expected: string): DamagedLogError {
    return new DamagedLogError({ file: this.pathOf(id), offset, expected });
  }
}
