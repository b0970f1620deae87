/**
 * Creates and removes pooled copies. Each is a subvolume, and a volume of the engine that mounts it.
 *
 * Invariants:
 * - A volume of the engine is created after its subvolume is durable, and removed before it.
 * - A subvolume is marked as unfinished for the time between these steps, and only a marked one is deleted.
 *   Any other subvolume without a volume gets a new one, as a kept copy.
 */
import { existsSync } from "node:fs";
import { stat } from "node:fs/promises";

import { Limiter } from "../../../shared/async/limiter.js";
import {
  AlreadyExistsError,
  FailedPreconditionError,
} from "../../../shared/errors/cluster-error.js";
import type { Labels } from "../../../shared/model/settings/setting.js";
import type { SnapshotName } from "../../../shared/model/standby/moment.js";
import type { CloneOrder } from "../../../shared/model/standby/standby-orders.js";
import type { CopyName } from "../../../shared/model/volumes/copy-name.js";
import { VOLUME_COPY_LABEL } from "../../../shared/model/volumes/local-volumes.js";
import type { Logger } from "../../../shared/ports/logger.js";
import {
  copyPath,
  engineOptions,
  escapeName,
  type PooledPlace,
} from "../../engine/core/pooled-options.js";
import type { EngineVolume, LocalCopy } from "../../engine/docker/volume-ids.js";
import { contentLabels, localCopies } from "../../engine/docker/volume-list.js";
import { uncancelled, type VolumeEngine } from "../volume-engine.js";
import { type Marks, parseMarks, snapshotPath } from "./core/layout.js";
import { findLeftovers } from "./core/leftovers.js";
import type { Freezer } from "./freezer.js";
import { type AttachedPool, type PoolMount, readContent } from "./pool-mount.js";
import type { PoolSpace } from "./pool-space.js";

export interface NewCopy extends CopyName {
  readonly labels: Labels;
}

interface PooledCopiesOptions {
  readonly engine: VolumeEngine;
  readonly mount: PoolMount;
  readonly space: PoolSpace;
  readonly freezer: Freezer;
  readonly logger: Logger;
}

export class PooledCopies {
  readonly #options: PooledCopiesOptions;
  readonly #changes = new Limiter(1);
  #unfinishedBefore: ReadonlySet<string> = new Set();
  #areVolumesSynced = false;

  constructor(options: PooledCopiesOptions) {
    this.#options = options;
  }

  /** Creates an empty copy, unless it exists. @throws AlreadyExistsError another copy has the name */
  create(copy: NewCopy, signal: AbortSignal): Promise<void> {
    const id = escapeName(copy.id);
    const purpose = `create volume ${copy.name}`;
    return this.#change(async (pool) => {
      const fill = (): Promise<unknown> => pool.run({ purpose, words: ["empty", id] });
      // The engine gives a new volume to root of its containers, who may be another user of the host.
      const setOwner = async ({ Mountpoint }: EngineVolume): Promise<void> => {
        const owner = existsSync(Mountpoint) ? await stat(Mountpoint) : undefined;
        if (owner === undefined || owner.uid === 0) return;
        await pool.run({ purpose, words: ["chown", id, `${owner.uid}:${owner.gid}`] });
      };
      await this.#add(pool, [copy], fill, setOwner);
    }, signal);
  }

  /** Creates copies with the content of snapshots, unless they exist. A recovery needs this also in a full pool. */
  async clone(clones: CloneOrder["copies"], signal: AbortSignal): Promise<void> {
    if (!this.#options.mount.exists) checkSnapshots(clones, []);
    const copies = clones.map(({ labels, to }) => ({ ...to, labels }));
    await this.#change(async (pool) => {
      await this.#add(pool, copies, async () => {
        checkSnapshots(clones, (await readContent(pool, "list")).snapshots);
        for (const { from, to } of clones) {
          const words = ["clone", escapeName(to.id), snapshotPath(from)];
          await pool.run({ purpose: `clone a snapshot of volume ${from.key}`, words });
        }
      });
    }, signal);
  }

  /** Creates copies that have one moment of their originals, unless they exist. */
  snapshot(
    pairs: readonly { readonly from: LocalCopy; readonly to: CopyName }[],
    signal: AbortSignal,
  ): Promise<void> {
    const { freezer, space } = this.#options;
    const copies = pairs.map(({ from, to }) => ({ ...to, labels: contentLabels(from) }));
    const frozen = pairs.map(({ from: { Name, pooled }, to }) => {
      if (pooled === undefined) throw new FailedPreconditionError(`volume ${Name} is in no pool`);
      return { copyId: pooled.copyId, volumes: [Name], target: copyPath(to.id) };
    });
    return this.#change(async (pool) => {
      await this.#add(pool, copies, async () => {
        const usage = await space.makeRoom(pool);
        if (space.state === "full")
          throw new FailedPreconditionError(
            `the pool is too full for a snapshot: ${space.describeShortage(pool, usage)}`,
          );
        // What is written before the freeze does not prolong it.
        await pool.run({ purpose: "sync the pool", words: ["sync"] });
        await freezer.snapshot(pool, { copies: frozen, access: "rw" }, signal);
      });
    }, signal);
  }

  /** Removes a volume, and its data unless another volume has that. @throws FailedPreconditionError it is in use */
  async remove(name: string, place: PooledPlace, signal: AbortSignal): Promise<void> {
    const { engine, mount } = this.#options;
    if (!mount.exists) return engine.removeVolume(name);
    await this.#change(async (pool) => {
      if (pool.uuid !== place.poolUuid) return engine.removeVolume(name);
      await mark(pool, { name, id: place.copyId });
      try {
        // Without its mark, the copy would return as a kept one after a power cut.
        await pool.run({ purpose: `remove volume ${name}`, words: ["sync"] });
        await engine.removeVolume(name);
      } finally {
        await this.#settle(pool, [place.copyId]);
      }
    }, signal);
  }

  /**
   * A former process may have ended before it synced a new volume. A power cut could then remove the volume,
   * and its marked subvolume would be deleted with what a container had written.
   */
  async syncUnfinished(pool: AttachedPool): Promise<void> {
    if (this.#areVolumesSynced) return;
    const { unfinished } = await readMarks(pool);
    for (const volume of await this.#volumesIn(pool))
      if (unfinished.has(volume.id)) await this.#options.engine.syncVolume(volume);
    this.#areVolumesSynced = true;
  }

  /** Handles the subvolumes without a volume. @returns whether it has created a volume */
  settleLeftovers(signal: AbortSignal): Promise<boolean> {
    const { logger } = this.#options;
    return this.#change(async (pool) => {
      const marks = await readMarks(pool);
      const leftovers = findLeftovers({
        subvolumes: [...(await readContent(pool, "list")).copies.keys()],
        volumes: new Set((await this.#volumesIn(pool)).map(({ pooled }) => pooled?.copyId ?? "")),
        marks,
        unfinishedBefore: this.#unfinishedBefore,
      });
      this.#unfinishedBefore = marks.unfinished;
      for (const leftover of leftovers) {
        const { copyId: id } = leftover;
        if (leftover.kind === "keep") {
          await this.#createVolume(pool, { id, name: leftover.name, labels: {} });
          logger.warn(
            { volume: leftover.name },
            "kept the data of a volume that was removed past Skep",
          );
        } else await (leftover.kind === "delete" ? deleteCopy(pool, id) : unmark(pool, [id]));
      }
      return leftovers.some(({ kind }) => kind === "keep");
    }, signal);
  }

  #change<T>(work: (pool: AttachedPool) => Promise<T>, signal: AbortSignal): Promise<T> {
    return this.#options.mount.use((pool) => this.#changes.run(() => work(pool), signal), signal);
  }

  /** Adds all of the copies or none. @param fill creates their subvolumes durably */
  async #add(
    pool: AttachedPool,
    copies: readonly NewCopy[],
    fill: () => Promise<unknown>,
    onCreated?: (volume: EngineVolume) => Promise<void>,
  ): Promise<void> {
    const ids = copies.map(({ id }) => id);
    if (await this.#resume(pool, copies)) return;
    const created: string[] = [];
    try {
      for (const copy of copies) await mark(pool, copy);
      await fill();
      for (const copy of copies) {
        const volume = await this.#createVolume(pool, copy);
        created.push(copy.name);
        await onCreated?.(volume);
      }
    } catch (error) {
      await this.#undo(pool, created, ids).catch((cause: unknown) =>
        this.#options.logger.warn({ error: cause }, "failed to remove an unfinished copy"),
      );
      throw error;
    }
    await unmark(pool, ids);
  }

  /** Clears away what an interrupted attempt has left. @returns whether the copies are complete already */
  async #resume(pool: AttachedPool, copies: readonly NewCopy[]): Promise<boolean> {
    const ids = copies.map(({ id }) => id);
    const { unfinished } = await readMarks(pool);
    const volumes = (await this.#volumesIn(pool)).filter(({ id }) => ids.includes(id));
    if (ids.every((id) => volumes.some((volume) => volume.id === id))) {
      for (const volume of volumes) await this.#options.engine.syncVolume(volume);
      await unmark(pool, ids);
      return true;
    }
    const content = await readContent(pool, "list");
    const finished = copies.find(({ id }) => content.copies.has(id) && !unfinished.has(id));
    if (finished !== undefined)
      throw new FailedPreconditionError(
        `the pool already has the data of volume ${finished.name}, so the order is outdated`,
      );
    for (const { Name } of volumes) await this.#options.engine.removeVolume(Name);
    for (const id of ids) if (unfinished.has(id)) await deleteCopy(pool, id);
    return false;
  }

  async #undo(pool: AttachedPool, names: readonly string[], ids: readonly string[]): Promise<void> {
    for (const name of names) await this.#options.engine.removeVolume(name);
    await this.#settle(pool, ids);
  }

  /** Ends the marks of these copies: each is deleted unless it has a volume. */
  async #settle(pool: AttachedPool, ids: readonly string[]): Promise<void> {
    const volumes = await this.#volumesIn(pool);
    for (const id of ids) {
      const hasVolume = volumes.some(({ pooled }) => pooled?.copyId === id);
      await (hasVolume ? unmark(pool, [id]) : deleteCopy(pool, id));
    }
  }

  async #createVolume(pool: AttachedPool, { id, labels, name }: NewCopy): Promise<EngineVolume> {
    const { engine } = this.#options;
    const Options = engineOptions({ poolUuid: pool.uuid, copyId: id });
    const wanted = { Name: name, Labels: { ...labels, [VOLUME_COPY_LABEL]: id }, Options };
    const volume = await engine.createVolume(wanted);
    if (volume.Options?.["o"] !== Options["o"]) throw new AlreadyExistsError("volume", name);
    try {
      await engine.syncVolume(volume);
    } catch (error) {
      // The next attempt would take the volume for a finished one.
      await engine.removeVolume(name);
      throw error;
    }
    return volume;
  }

  async #volumesIn({ uuid }: AttachedPool): Promise<LocalCopy[]> {
    const copies = await localCopies(this.#options.engine.client, uncancelled());
    return copies.filter(({ pooled }) => pooled?.poolUuid === uuid);
  }
}

function checkSnapshots(clones: CloneOrder["copies"], present: readonly SnapshotName[]): void {
  for (const { from } of clones)
    if (!present.some(({ id, key }) => id === from.id && key === from.key))
      throw new FailedPreconditionError(
        `this node does not have the snapshot ${from.id} of volume ${from.key}`,
      );
}

async function readMarks(pool: AttachedPool): Promise<Marks> {
  return parseMarks(await pool.run({ purpose: "list the pool", words: ["marks"] }));
}

async function mark(pool: AttachedPool, { id, name }: CopyName): Promise<void> {
  const words = ["mark", escapeName(id), escapeName(name)];
  await pool.run({ purpose: `change volume ${name} in the pool`, words });
}

async function unmark(pool: AttachedPool, ids: readonly string[]): Promise<void> {
  await pool.run({
    purpose: "finish a copy in the pool",
    words: ["unmark", ...ids.map(escapeName)],
  });
}

async function deleteCopy(pool: AttachedPool, id: string): Promise<void> {
  await pool.run({ purpose: "delete a copy in the pool", words: ["delete", escapeName(id)] });
}
