/**
 * Carries out the leader's orders for the copies of this host (`shared/model/volumes/volume-orders.ts`).
 *
 * The engine cannot rename a volume. So a second volume is created, the data directory is moved into it, and
 * the first one is removed. The labels show a rename that was interrupted, and the next start finishes it.
 * Both volumes of a pooled copy mount the same subvolume, so it has no data to move.
 */
import { existsSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { dirname, relative } from "node:path";
import type { Duplex } from "node:stream";

import {
  AlreadyExistsError,
  FailedPreconditionError,
  NotFoundError,
} from "../../shared/errors/cluster-error.js";
import { EngineUnavailableError } from "../../shared/errors/engine-errors.js";
import type { Labels } from "../../shared/model/settings/setting.js";
import type {
  CloneOrder,
  PoolOrder,
  SnapshotOrder,
} from "../../shared/model/standby/standby-orders.js";
import { VOLUME_COPY_LABEL } from "../../shared/model/volumes/local-volumes.js";
import type {
  CopyName,
  CopyOrder,
  CopyProgress,
  DiscardOrder,
  RenameOrder,
} from "../../shared/model/volumes/volume-orders.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { DiskOrder, ReceiveOrder, SendOrder } from "../../shared/rpc/volumes-rpc.js";
import { engineOptions } from "../engine/core/pooled-options.js";
import {
  type EngineVolume,
  type LocalCopy,
  RENAMED_LABEL,
  renamedFrom,
  unfinishedRenames,
} from "../engine/docker/volume-ids.js";
import { contentLabels, localCopies, type VolumeList } from "../engine/docker/volume-list.js";
import type { Copier, CopyRun } from "./copier.js";
import { type HostScript, runScript } from "./host-script.js";
import { OrderQueue } from "./order-queue.js";
import type { HostPool } from "./pool/host-pool.js";
import { uncancelled, type VolumeEngine } from "./volume-engine.js";
import type { VolumeHolds } from "./volume-holds.js";
import type { VolumeUsers } from "./volume-users.js";

/** This script can be repeated after each of its steps, and replaces only an empty directory. */
const MOVE_DATA = `set -e
  cd /volumes
  if [ -e "$1" ] || [ -L "$1" ]; then
    [ ! -e "$2" ] || rmdir "$2"
    mv -T "$1" "$2"
  fi
  sync -f .`;

/** The manager that gave the order. */
export interface OrderSource {
  /** Opens the connection to the other side of a copy. It is closed after the order. */
  readonly connect: (connectionId: string, signal: AbortSignal) => Promise<Duplex>;
  readonly offer: (labels: Labels) => void;
  readonly onProgress: (progress: CopyProgress) => void;
}

interface VolumeCopiesOptions {
  readonly engine: VolumeEngine;
  readonly users: VolumeUsers;
  readonly copier: Copier;
  readonly pool: Pick<HostPool, "copies" | "whileRoom">;
  readonly holds: VolumeHolds;
  readonly list: VolumeList;
  readonly logger: Logger;
}

export class VolumeCopies {
  readonly #options: VolumeCopiesOptions;
  readonly #queue = new OrderQueue();

  constructor(options: VolumeCopiesOptions) {
    this.#options = options;
  }

  async carryOut(
    order: DiskOrder | PoolOrder,
    source: OrderSource,
    signal: AbortSignal,
  ): Promise<void> {
    await this.#queue.run(copyIdsOf(order), (until) => this.#execute(order, source, until), signal);
    await this.#options.list.refresh(uncancelled());
  }

  /** Finishes the renames of a former process, once its helpers are gone. @throws EngineUnavailableError */
  async finishRenames(signal: AbortSignal): Promise<void> {
    const { list, logger, users } = this.#options;
    for (const { from, to } of unfinishedRenames(await this.#all(signal))) {
      try {
        await users.remove(from.Name, signal);
        await this.#moveData(from, to);
        await list.refresh(signal);
      } catch (error) {
        signal.throwIfAborted();
        if (error instanceof EngineUnavailableError) throw error;
        // The leader's next order for this rename finishes it.
        logger.warn({ error, volume: from.Name }, "failed to finish the rename of a volume");
      }
    }
  }

  #execute(order: DiskOrder | PoolOrder, source: OrderSource, signal: AbortSignal): Promise<void> {
    switch (order.kind) {
      case "create":
        return this.#create(order.copy, order, signal);
      case "clone":
        return this.#clone(order, signal);
      case "snapshot":
        return this.#snapshot(order, signal);
      case "copy":
        return this.#copy(order, source, signal);
      case "send":
        return this.#send(order, source, signal);
      case "receive":
        return this.#receive(order, source, signal);
      case "rename":
        return this.#rename(order, signal);
      case "discard":
        return this.#discard(order, signal);
    }
  }

  async #create(
    copy: CopyName,
    { isPooled, labels }: { readonly isPooled?: boolean | undefined; readonly labels: Labels },
    signal: AbortSignal,
  ): Promise<void> {
    if (find(await this.#all(signal), copy) !== undefined) return;
    if (isPooled === true) await this.#options.pool.copies.create({ ...copy, labels }, signal);
    else await this.#createVolume(copy, labels);
    await this.#options.list.refresh(signal);
  }

  async #clone({ copies }: CloneOrder, signal: AbortSignal): Promise<void> {
    await this.#options.pool.copies.clone(copies, signal);
    const all = await this.#all(signal);
    for (const { to } of copies) required(all, to);
  }

  async #snapshot({ copies }: SnapshotOrder, signal: AbortSignal): Promise<void> {
    const all = await this.#all(signal);
    const pairs = copies.map(({ from, to }) => ({ from: required(all, from), to }));
    await this.#options.pool.copies.snapshot(pairs, signal);
    for (const { to } of copies) await this.#require(to, signal);
  }

  async #createVolume(
    { id, name }: CopyName,
    labels: Labels,
    Options: EngineVolume["Options"] = null,
  ): Promise<EngineVolume> {
    const wanted: Labels = { ...labels, [VOLUME_COPY_LABEL]: id };
    const volume = await this.#options.engine.createVolume({ Name: name, Labels: wanted, Options });
    if ([VOLUME_COPY_LABEL, RENAMED_LABEL].some((key) => volume.Labels?.[key] !== wanted[key]))
      throw new AlreadyExistsError("volume", name);
    return volume;
  }

  async #copy(
    { from, holdId, isPooled, to }: CopyOrder,
    { onProgress }: OrderSource,
    signal: AbortSignal,
  ): Promise<void> {
    const labels = contentLabels(await this.#require(from, signal));
    await this.#create(to, { labels, isPooled }, signal);
    await this.#options.users.remove(to.name, signal);
    const guard = await this.#guardOf(to, signal);
    await this.#read(from, holdId, { to: to.name, guard, onProgress }, signal);
    await this.#require(to, signal);
  }

  async #send(
    { connectionId, copy, holdId }: SendOrder,
    source: OrderSource,
    signal: AbortSignal,
  ): Promise<void> {
    const original = await this.#require(copy, signal);
    if (Object.keys(original.Options ?? {}).length > 0)
      throw new FailedPreconditionError(
        `volume ${copy.name} has options of its driver, such as a device, which a copy on another node would lose`,
      );
    source.offer(contentLabels(original));
    await this.#read(copy, holdId, { to: await source.connect(connectionId, signal) }, signal);
  }

  async #receive(
    { connectionId, copy, isLast, isPooled, labels }: ReceiveOrder,
    { connect, onProgress }: OrderSource,
    signal: AbortSignal,
  ): Promise<void> {
    const { copier, users } = this.#options;
    await this.#create(copy, { labels, isPooled }, signal);
    await users.remove(copy.name, signal);
    const from = await connect(connectionId, signal);
    const guard = await this.#guardOf(copy, signal);
    await copier.run(
      { from, to: copy.name, pass: isLast ? "last" : "live", guard, onProgress },
      signal,
    );
    await this.#require(copy, signal);
  }

  async #guardOf(target: CopyName, signal: AbortSignal): Promise<CopyRun["guard"]> {
    const { pooled } = await this.#require(target, signal);
    return pooled && this.#options.pool;
  }

  async #read(
    copy: CopyName,
    holdId: string | undefined,
    target: Pick<CopyRun, "guard" | "onProgress" | "to">,
    signal: AbortSignal,
  ): Promise<void> {
    const { copier, holds, users } = this.#options;
    const pass = holdId === undefined ? "live" : "last";
    const read = async (until: AbortSignal): Promise<void> => {
      await copier.run({ ...target, from: copy.name, pass }, until);
      // Had the volume been removed just before, the engine would have mounted a new, empty one.
      await this.#require(copy, until);
    };
    if (holdId === undefined) return read(signal);
    const held = AbortSignal.any([signal, holds.signalOf(holdId)]);
    // A stopped container would prevent the removal of the original at the end of a move.
    await users.whileIdle(
      copy.name,
      typeof target.to === "string" ? "allow" : "refuse",
      read,
      held,
    );
  }

  async #rename({ copy, labels, to }: RenameOrder, signal: AbortSignal): Promise<void> {
    const all = await this.#all(signal);
    const begun = unfinishedRenames(all).find(({ from }) => from.id === copy.id);
    if (begun === undefined && all.some(({ id, Name }) => id === copy.id && Name === to)) return;
    let from = find(all, copy);
    if (from === undefined) throw new NotFoundError("volume", copy.name);
    await this.#options.users.remove(from.Name, signal);
    if (begun !== undefined) {
      await this.#moveData(begun.from, begun.to);
      from = begun.to;
    }
    if (from.Name === to) return;
    const merged = { ...from.Labels, ...labels, [RENAMED_LABEL]: renamedFrom(from) };
    const options = from.pooled === undefined ? from.Options : engineOptions(from.pooled);
    await this.#moveData(from, await this.#createVolume({ ...copy, name: to }, merged, options));
  }

  async #moveData(from: LocalCopy, to: EngineVolume): Promise<void> {
    const { engine } = this.#options;
    if (from.pooled !== undefined) {
      await engine.syncVolume(to);
      await engine.removeVolume(from.Name);
      return;
    }
    // A directory can be renamed only within one mount.
    const Source = dirname(dirname(from.Mountpoint));
    const script: HostScript = {
      text: MOVE_DATA,
      args: [from, to].map(({ Mountpoint }) => relative(Source, Mountpoint)),
      access: { Mounts: [{ Type: "bind", Source, Target: "/volumes" }], UsernsMode: "host" },
    };
    try {
      const { errors, status } = await runScript(engine, script, uncancelled());
      if (status !== 0)
        throw new FailedPreconditionError(
          `failed to rename volume ${from.Name} to ${to.Name}: ${errors.trim() || `status ${status}`}`,
        );
    } catch (error) {
      // Without an answer of the engine, the script may still run.
      if (!(error instanceof EngineUnavailableError) && (await isUnmoved(from, to)))
        await engine.removeVolume(to.Name);
      throw error;
    }
    await engine.removeVolume(from.Name);
  }

  async #discard({ copy, holdId }: DiscardOrder, signal: AbortSignal): Promise<void> {
    const { engine, holds, pool, users } = this.#options;
    const all = await this.#all(signal);
    const volume = find(all, copy);
    if (volume === undefined) return;
    const until = holdId === undefined ? signal : AbortSignal.any([signal, holds.signalOf(holdId)]);
    await users.remove(copy.name, until);
    until.throwIfAborted();
    const begun = unfinishedRenames(all).find(({ from }) => from === volume);
    if (begun !== undefined) await engine.removeVolume(begun.to.Name);
    if (volume.pooled === undefined) await engine.removeVolume(copy.name);
    else await pool.copies.remove(copy.name, volume.pooled, until);
  }

  async #require(copy: CopyName, signal: AbortSignal): Promise<LocalCopy> {
    return required(await this.#all(signal), copy);
  }

  #all(signal: AbortSignal): Promise<LocalCopy[]> {
    return localCopies(this.#options.engine.client, signal);
  }
}

/** A snapshot only reads its originals, so it ends no other order for them. */
function copyIdsOf(order: DiskOrder | PoolOrder): string[] {
  if (order.kind === "clone" || order.kind === "snapshot")
    return order.copies.map(({ to }) => to.id);
  return order.kind === "copy" ? [order.from.id, order.to.id] : [order.copy.id];
}

function required(all: readonly LocalCopy[], copy: CopyName): LocalCopy {
  const volume = find(all, copy);
  if (volume === undefined) throw new NotFoundError("volume", copy.name);
  return volume;
}

/** @throws FailedPreconditionError the copy has another name, so the order is outdated */
function find(all: readonly LocalCopy[], { id, name }: CopyName): LocalCopy | undefined {
  const unfinished = unfinishedRenames(all).map(({ to }) => to);
  const same = all.filter((copy) => copy.id === id && !unfinished.includes(copy));
  const found = same.find(({ Name }) => Name === name);
  if (found === undefined && same[0] !== undefined)
    throw new FailedPreconditionError(`volume ${name} has the name ${same[0].Name} now`);
  return found;
}

/** Whether the data is still in the first volume. A daemon that cannot see the engine's directories answers false. */
async function isUnmoved(from: EngineVolume, to: EngineVolume): Promise<boolean> {
  if (!existsSync(from.Mountpoint)) return false;
  return !existsSync(to.Mountpoint) || (await readdir(to.Mountpoint)).length === 0;
}
