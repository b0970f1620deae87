/**
 * Keeps Skep's own work from filling the engine's disks. It reads them only while such work runs, and more
 * often the nearer they are to their reserve. It needs no manager.
 */
import { childController, pause } from "../../../shared/async/signals.js";
import type { DiskUsage } from "../../../shared/docker-api/cluster-usage.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import type { GuardedWork, NodeRoom } from "../../../shared/model/disk-room.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { DiskLimits } from "../../disk/core/disk-space.js";
import type { Disks } from "../../disk/disks.js";
import { describeShortage, floorOf, nextReadingMs, roomOf } from "./core/reserve.js";

export interface DiskGuardOptions {
  /**
   * Returns the engine's directories, with its root first. The list is empty until the engine has
   * answered.
   */
  readonly engineFolders: () => readonly string[];
  readonly disks: Pick<Disks, "measure">;
  readonly limits: DiskLimits;
  readonly hostname: string;
  readonly clock: Clock;
}

export class DiskGuard {
  readonly #options: DiskGuardOptions;

  constructor(options: DiskGuardOptions) {
    this.#options = options;
  }

  /**
   * Reads the free space, or returns undefined if this daemon cannot see the engine's directory.
   */
  async readRoom(volume?: string): Promise<NodeRoom | undefined> {
    const { disks, engineFolders, limits } = this.#options;
    const [root] = engineFolders();
    const containers = root === undefined ? undefined : await disks.measure(root);
    if (containers === undefined) return undefined;
    const volumes = (await this.#measureVolume(volume)) ?? containers;
    return { Volumes: roomOf(volumes, limits), Containers: roomOf(containers, limits) };
  }

  /**
   * Waits until a disk runs short.
   * @param volume makes it watch this volume's disk instead of the engine's disks
   * @returns the shortage as a sentence; undefined if the signal has aborted, or no disk can be
   *   seen
   */
  async untilShort(
    work: GuardedWork,
    signal: AbortSignal,
    volume?: string,
  ): Promise<string | undefined> {
    const { clock, disks, hostname, limits } = this.#options;
    const watched = (await this.#measureAll(volume)).map((usage) => ({
      folder: usage.Path,
      floor: floorOf(work, usage, limits),
    }));
    while (watched.length > 0 && !signal.aborted) {
      const delaysMs: number[] = [];
      for (const { floor, folder } of watched) {
        const usage = await disks.measure(folder);
        if (usage === undefined) continue;
        const shortage = describeShortage(hostname, usage, floor, limits);
        if (shortage !== undefined) return shortage;
        delaysMs.push(nextReadingMs(usage, floor));
      }
      if (delaysMs.length === 0) break;
      await pause(clock, Math.min(...delaysMs), signal);
    }
    return undefined;
  }

  /** Aborts `write` when a disk has reached its reserve. @throws FailedPreconditionError with that cause */
  whileRoom<T>(
    what: string,
    write: (signal: AbortSignal) => Promise<T>,
    signal: AbortSignal,
  ): Promise<T> {
    return stopOnShortage(what, (until) => this.untilShort("writer", until), write, signal);
  }

  async #measureAll(volume: string | undefined): Promise<DiskUsage[]> {
    const { disks, engineFolders } = this.#options;
    const others =
      volume === undefined ? engineFolders().map((folder) => disks.measure(folder)) : [];
    const usages = await Promise.all([...others, this.#measureVolume(volume)]);
    return usages.filter((usage) => usage !== undefined);
  }

  /** A volume may have a disk of its own. */
  async #measureVolume(volume: string | undefined): Promise<DiskUsage | undefined> {
    const { disks, engineFolders } = this.#options;
    const [root] = engineFolders();
    if (root === undefined) return undefined;
    const folder = `${root}/volumes`;
    const own = volume === undefined ? undefined : await disks.measure(`${folder}/${volume}/_data`);
    return own ?? (await disks.measure(folder));
  }
}

/**
 * Aborts `write` when `untilShort` has found a shortage, or has failed.
 * @throws FailedPreconditionError with that shortage
 */
export async function stopOnShortage<T>(
  what: string,
  untilShort: (signal: AbortSignal) => Promise<string | undefined>,
  write: (signal: AbortSignal) => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  using writing = childController(signal);
  let failure: unknown;
  const fail = (cause: unknown): void => {
    failure = cause;
    writing.abort(cause);
  };
  const watching = untilShort(writing.signal).then((shortage) => {
    if (shortage !== undefined)
      fail(new FailedPreconditionError(`${what} was stopped for lack of room: ${shortage}`));
  }, fail);
  try {
    return await write(writing.signal);
  } catch (error) {
    throw failure ?? error;
  } finally {
    writing.abort();
    await watching;
  }
}
