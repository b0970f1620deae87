/** A host's pool and ledger files in memory, with power cuts. The content of a copy is a text. */
import type { Duplex } from "node:stream";

import { abortable } from "../../shared/async/signals.js";
import { FailedPreconditionError, UnavailableError } from "../../shared/errors/cluster-error.js";
import type { SnapshotName } from "../../shared/model/standby/moment.js";
import {
  type Snapshots,
  UnusableParentError,
  type WantedSnapshot,
} from "../../worker/volumes/pool/snapshots.js";
import type { LedgerFile, LedgerFiles } from "../../worker/volumes/standby/ledger-store.js";

const CHUNK_BYTES = 16 * 1024;

interface MemorySnapshot extends SnapshotName {
  readonly content: string;
}

/** The first `kept` characters of the parent, and then `added`. */
interface Stream {
  readonly parentId?: string | undefined;
  readonly kept: number;
  readonly added: string;
}

export class MemoryPool {
  /** The content of each copy, by its id. */
  readonly copies = new Map<string, string>();
  /** The oldest is first. */
  snapshots: MemorySnapshot[] = [];
  /**
   * Is called before and after each change, such as with `receive db` and `received db`, and with `send db` before each
   * chunk. It may throw, wait, or cut the power.
   */
  onStep: (step: string, signal?: AbortSignal) => Promise<void> | void = () => undefined;
  /** The part of `take` that stops no task. */
  beforeFreeze: ((signal: AbortSignal) => Promise<void>) | undefined;
  /** A difference from these snapshots cannot be applied. */
  readonly unusableParents = new Set<string>();
  readonly #files = new Map<string, LedgerFile>();
  #power = new AbortController();

  contentOf({ id, key }: SnapshotName): string | undefined {
    return this.snapshots.find((snapshot) => snapshot.key === key && snapshot.id === id)?.content;
  }

  /** Ends all access that `attach` has given, and empties the file that was written without `fsync`. */
  cutPower(): void {
    this.#power.abort(new UnavailableError("the power is off"));
    this.#power = new AbortController();
    this.#files.delete("soon");
  }

  /** Gives one process access, until the next power cut. */
  attach(): { readonly snapshots: Snapshots; readonly files: LedgerFiles } {
    const power = this.#power.signal;
    const step: Step = async (name, signal) => {
      power.throwIfAborted();
      await abortable(Promise.resolve(this.onStep(name, signal)), signal ?? power);
      power.throwIfAborted();
    };
    const snapshots: Snapshots = {
      list: async (signal) => {
        await step("list", signal);
        return this.snapshots.map(({ id, key }) => ({ key, id }));
      },
      take: async (wanted, signal, onFreeze) => {
        if (this.beforeFreeze !== undefined) await this.beforeFreeze(signal);
        const onThaw = onFreeze?.();
        try {
          await step("take", signal);
        } finally {
          onThaw?.();
        }
        const taken = wanted.map((copy) => this.#take(copy));
        await step("taken");
        return taken;
      },
      send: (snapshot, parentId, to, signal) =>
        this.#send(this.#streamOf(snapshot, parentId), to, () =>
          step(`send ${snapshot.key}`, signal),
        ),
      receive: (snapshot, from, signal) => this.#receive(snapshot, from, step, signal),
      remove: async (names, signal) => {
        for (const { id, key } of names) {
          await step(`remove ${key}`, signal);
          this.snapshots = this.snapshots.filter((other) => other.key !== key || other.id !== id);
        }
        await step("removed");
      },
    };
    const files: LedgerFiles = {
      read: (safety) => Promise.resolve(this.#files.get(safety)),
      write: async (safety, content) => {
        await step(`write ${safety}`);
        this.#files.set(safety, JSON.parse(JSON.stringify(content)) as LedgerFile);
        await step(`written ${safety}`);
      },
    };
    return { snapshots, files };
  }

  #take({ copyId, key, newId, previousId }: WantedSnapshot): SnapshotName {
    const content = this.copies.get(copyId);
    if (content === undefined) throw new FailedPreconditionError(`no copy ${copyId} in the pool`);
    if (previousId !== undefined && this.contentOf({ key, id: previousId }) === content)
      return { key, id: previousId };
    this.snapshots.push({ key, id: newId, content });
    return { key, id: newId };
  }

  #streamOf({ id, key }: SnapshotName, parentId: string | undefined): Stream {
    const content = this.contentOf({ key, id });
    const parent = parentId === undefined ? "" : this.contentOf({ key, id: parentId });
    if (content === undefined || parent === undefined)
      throw new FailedPreconditionError(`a snapshot of ${key} is missing`);
    const kept = content.startsWith(parent) ? parent.length : 0;
    return { parentId, kept, added: content.slice(kept) };
  }

  async #send(stream: Stream, to: Duplex, beforeChunk: () => Promise<void>): Promise<void> {
    const bytes = Buffer.from(JSON.stringify(stream));
    for (let at = 0; at < bytes.length; at += CHUNK_BYTES) {
      await beforeChunk();
      await new Promise<void>((resolve, reject) => {
        const onClose = (): void => reject(new UnavailableError("the stream was closed"));
        to.once("close", onClose).write(bytes.subarray(at, at + CHUNK_BYTES), (error) => {
          to.off("close", onClose);
          if (error) reject(error);
          else resolve();
        });
      });
    }
    to.end();
  }

  async #receive(
    { id, key }: SnapshotName,
    from: Duplex,
    step: Step,
    signal: AbortSignal,
  ): Promise<void> {
    await step(`receive ${key}`, signal);
    const chunks: Buffer[] = [];
    try {
      for await (const chunk of from.iterator({ destroyOnReturn: false }))
        chunks.push(chunk as Buffer);
    } catch (cause) {
      throw new UnavailableError("the stream was interrupted", { cause });
    }
    const text = Buffer.concat(chunks).toString();
    if (!text.endsWith('"}')) throw new UnavailableError("the stream is incomplete");
    const { added, kept, parentId } = JSON.parse(text) as Stream;
    await step(`sync ${key}`, signal);
    const parent = parentId === undefined ? "" : this.contentOf({ key, id: parentId });
    if (parent === undefined || this.unusableParents.has(parentId ?? ""))
      throw new UnusableParentError("cannot find parent subvolume");
    if (this.contentOf({ key, id }) !== undefined)
      throw new FailedPreconditionError(`the snapshot ${id} exists`);
    this.snapshots.push({ key, id, content: parent.slice(0, kept) + added });
    await step(`received ${key}`);
  }
}

type Step = (name: string, signal?: AbortSignal) => Promise<void>;
