/** The snapshots of a pool as subvolumes of btrfs, which `btrfs send` and `btrfs receive` carry between hosts. */
import { basename, relative } from "node:path";
import type { Duplex } from "node:stream";
import { finished } from "node:stream/promises";

import { abortable, childController, onAbort } from "../../../shared/async/signals.js";
import { MINUTE_MS } from "../../../shared/core/time.js";
import { FailedPreconditionError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { SnapshotName } from "../../../shared/model/standby/moment.js";
import type { Clock } from "../../../shared/ports/clock.js";
import { localCopies } from "../../engine/docker/volume-list.js";
import { createPipes, endInput, type Pipes } from "../script-pipes.js";
import type { VolumeEngine } from "../volume-engine.js";
import { isUnchanged } from "./core/changes.js";
import { type PoolContent, snapshotDirectory, snapshotPath } from "./core/layout.js";
import type { Freezer, FrozenCopy } from "./freezer.js";
import { type AttachedPool, type PoolMount, readContent } from "./pool-mount.js";
import type { PoolSpace } from "./pool-space.js";
import {
  type FreezeListener,
  type Snapshots,
  UnusableParentError,
  type WantedSnapshot,
} from "./snapshots.js";

/** A full pool still takes a snapshot this often. What a user deletes is freed only when the snapshot before goes. */
const FULL_PERIOD_MS = MINUTE_MS;

/** What `btrfs receive` prints if it lacks the parent, or if the parent is not what the sender has. */
const PARENT_FAILURE =
  /cannot find parent subvolume|cannot find source subvol|did not find source subvol|ERROR: (?:unlink|rename|link|rmdir|mkdir|cannot open) .*(?:No such file or directory|File exists|Directory not empty)/;

interface BtrfsSnapshotsOptions {
  readonly engine: VolumeEngine;
  readonly mount: PoolMount;
  readonly space: PoolSpace;
  readonly freezer: Freezer;
  readonly directory: string;
  readonly clock: Clock;
}

export class BtrfsSnapshots implements Snapshots {
  readonly #options: BtrfsSnapshotsOptions;
  /** When each copy has last got a snapshot, for those within `FULL_PERIOD_MS`. */
  readonly #takenMs = new Map<string, number>();

  constructor(options: BtrfsSnapshotsOptions) {
    this.#options = options;
  }

  async list(signal: AbortSignal): Promise<readonly SnapshotName[]> {
    const read = (pool: AttachedPool): Promise<PoolContent> =>
      abortable(readContent(pool, "list"), signal);
    const content = await this.#options.mount.useExisting(read, signal);
    return (content?.snapshots ?? []).map(({ id, key }) => ({ key, id }));
  }

  async take(
    wanted: readonly WantedSnapshot[],
    signal: AbortSignal,
    onFreeze?: FreezeListener,
  ): Promise<readonly SnapshotName[]> {
    const take = (pool: AttachedPool): Promise<boolean> =>
      this.#takeIfChanged(pool, wanted, signal, onFreeze);
    const isNew = await this.#options.mount.useExisting(take, signal);
    if (isNew === undefined) throw new FailedPreconditionError("this host has no pool");
    return wanted.map(({ key, newId, previousId = newId }) => ({
      key,
      id: isNew ? newId : previousId,
    }));
  }

  async send(
    snapshot: SnapshotName,
    parentId: string | undefined,
    to: Duplex,
    signal: AbortSignal,
  ): Promise<void> {
    const { mount } = this.#options;
    if (!mount.exists) throw new FailedPreconditionError("this host has no pool");
    const parent =
      parentId === undefined ? [] : ["-p", snapshotPath({ ...snapshot, id: parentId })];
    const purpose = `send a snapshot of volume ${snapshot.key}`;
    const send = async (pool: AttachedPool, pipes: Pipes, until: AbortSignal): Promise<void> => {
      const words = ["send", this.#pathOf(pipes, "out"), ...parent, snapshotPath(snapshot)];
      pipes.output.pipe(to, { end: false });
      await pool.run({ purpose, words });
      await abortable(finished(pipes.output), until);
    };
    await this.#transfer(to, "write", send, signal);
    to.end();
  }

  async receive(snapshot: SnapshotName, from: Duplex, signal: AbortSignal): Promise<void> {
    const target = snapshotDirectory(snapshot);
    const purpose = `receive a snapshot of volume ${snapshot.key}`;
    const receive = async (pool: AttachedPool, pipes: Pipes, until: AbortSignal): Promise<void> => {
      const { input } = pipes;
      const incoming = `incoming/${basename(pipes.directory)}`;
      const onEnd = (): void => endInput(pipes);
      // A pipe forgets its content if it is closed before its reader has opened it.
      const onReady = (): void => {
        from.pipe(input, { end: false });
        if (from.readableEnded) onEnd();
        else from.once("end", onEnd);
      };
      const write = async (whileRoom: AbortSignal): Promise<void> => {
        onAbort(whileRoom, () => input.destroy());
        const words = ["receive", this.#pathOf(pipes, "in"), incoming, target];
        await pool.run({ purpose, words, onReady });
      };
      try {
        await this.#options.space.whileRoom(pool, "the transfer", write, until);
      } finally {
        from.off("end", onEnd).unpipe(input);
      }
    };
    await this.#transfer(from, "read", receive, signal);
    // The stream's own end may follow the end of the snapshot.
    from.resume();
  }

  async remove(snapshots: readonly SnapshotName[], signal: AbortSignal): Promise<void> {
    if (snapshots.length === 0) return;
    const words = ["purge", ...snapshots.map(snapshotDirectory)];
    const purge = (pool: AttachedPool): Promise<unknown> =>
      pool.run({ purpose: "remove a snapshot", words });
    await this.#options.mount.useExisting(purge, signal);
  }

  /** Takes a snapshot of every copy if one has changed. @returns whether it has */
  async #takeIfChanged(
    pool: AttachedPool,
    wanted: readonly WantedSnapshot[],
    signal: AbortSignal,
    onFreeze: FreezeListener | undefined,
  ): Promise<boolean> {
    const { clock, engine, freezer } = this.#options;
    const content = await abortable(readContent(pool, "scan"), signal);
    if (wanted.every((one) => isUnchanged(content, one))) return false;
    const local = await localCopies(engine.client, signal);
    const copies = wanted.map((one): FrozenCopy => {
      const { copyId, key, newId } = one;
      if (!content.copies.has(copyId))
        throw new FailedPreconditionError(
          `the pool does not have the copy ${copyId} of volume ${key}`,
        );
      if (content.snapshots.some((other) => other.key === key && other.id === newId))
        throw new FailedPreconditionError(`volume ${key} already has the snapshot ${newId}`);
      return {
        copyId,
        volumes: local.filter(({ pooled }) => pooled?.copyId === copyId).map(({ Name }) => Name),
        target: snapshotPath({ key, id: newId }),
      };
    });
    await this.#requireRoom(pool, copies, signal);
    await freezer.snapshot(pool, { copies, access: "ro", onFreeze }, signal);
    for (const { copyId } of copies) this.#takenMs.set(copyId, clock.nowMs());
    return true;
  }

  async #requireRoom(
    pool: AttachedPool,
    copies: readonly FrozenCopy[],
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, freezer, space } = this.#options;
    for (const [copyId, takenMs] of this.#takenMs)
      if (clock.nowMs() - takenMs >= FULL_PERIOD_MS) this.#takenMs.delete(copyId);
    const usage = await space.makeRoom(pool);
    if (space.state !== "full" || !copies.some(({ copyId }) => this.#takenMs.has(copyId))) return;
    // The last round of a move has no writer whose room it could take, and is the way out of a full pool.
    const volumes = copies.flatMap((copy) => copy.volumes);
    if ((await freezer.writers(volumes, signal)).length === 0) return;
    throw new FailedPreconditionError(
      `the pool is too full for a snapshot: ${space.describeShortage(pool, usage)}`,
    );
  }

  /** Closes the pipes when the peer is lost or the signal aborts, which ends the helper's command. */
  #transfer(
    peer: Duplex,
    direction: "read" | "write",
    work: (pool: AttachedPool, pipes: Pipes, signal: AbortSignal) => Promise<void>,
    signal: AbortSignal,
  ): Promise<void> {
    const { mount } = this.#options;
    return mount.use(async (pool) => {
      using transfer = childController(signal);
      const pipes = await createPipes(mount.pipes);
      const fail = (cause?: unknown): void =>
        transfer.abort(
          new UnavailableError("the transfer of a snapshot was interrupted", { cause }),
        );
      const onClose = (): void => {
        if (direction === "write" || !peer.readableEnded) fail();
      };
      peer.on("error", fail).on("close", onClose);
      for (const pipe of [pipes.input, pipes.output]) pipe.on("error", fail);
      if (peer.destroyed) onClose();
      const close = (): void => {
        pipes.input.destroy();
        pipes.output.destroy();
      };
      onAbort(transfer.signal, close);
      try {
        await work(pool, pipes, transfer.signal);
      } catch (error) {
        transfer.signal.throwIfAborted();
        if (error instanceof FailedPreconditionError && PARENT_FAILURE.test(error.message))
          throw new UnusableParentError(error.message, { cause: error });
        throw error;
      } finally {
        peer.off("error", fail).off("close", onClose);
        close();
        await pipes.remove();
      }
    }, signal);
  }

  #pathOf({ directory }: Pipes, name: "in" | "out"): string {
    return `${relative(this.#options.directory, directory)}/${name}`;
  }
}
