/**
 * Watches the disk on which tasks and images are: unused images are removed when it fills up, and a
 * node with a full disk says so, so that it gets no new tasks.
 */
import { statfs } from "node:fs/promises";

import type { DiskDescription } from "../../shared/docker-api/node-spec.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import {
  type DiskBlocks,
  type DiskLimits,
  isClean,
  isFull,
  needsCleaning,
  usedPercent,
} from "./core/disk-space.js";
import type { ImageCleaner } from "./image-cleaner.js";

export interface DiskMonitorOptions {
  /** Folders of the engine that runs the tasks; empty until it has answered. */
  readonly folders: () => readonly string[];
  readonly limits: DiskLimits;
  /** Absent where tasks have no images. */
  readonly images?: ImageCleaner;
  readonly onChange: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Default: the kernel's figures. */
  readonly blocksOf?: (folder: string) => Promise<DiskBlocks>;
}

interface Disk {
  readonly folder: string;
  readonly percent: number;
}

const PERIOD_MS = 5_000;
/** The pause after a round that found nothing to remove. */
const PAUSE_MS = 60_000;

export class DiskMonitor {
  readonly #options: DiskMonitorOptions;
  #full: Disk | undefined;
  #nextCleaningMs = 0;

  constructor(options: DiskMonitorOptions) {
    this.#options = options;
  }

  /** The disk's part of the node's description; undefined while there is space. */
  get description(): DiskDescription | undefined {
    if (this.#full === undefined) return undefined;
    const { fullAbove } = this.#options.limits;
    // The text omits the current figure, which would change the description all the time.
    return { Full: `the disk of ${this.#full.folder} is more than ${fullAbove}% full` };
  }

  /** Runs until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    try {
      for (;;) {
        await this.#check(signal);
        await this.#options.clock.sleep(PERIOD_MS, signal);
      }
    } catch (cause) {
      if (!signal.aborted) throw cause;
    }
  }

  async #check(signal: AbortSignal): Promise<void> {
    const { clock, limits, logger, onChange } = this.#options;
    let disk = await this.#fullestDisk();
    if (disk === undefined) return;
    if (needsCleaning(disk.percent, limits) && clock.nowMs() >= this.#nextCleaningMs) {
      await this.#clean(disk, signal);
      disk = await this.#fullestDisk();
    }
    const before = this.#full === undefined ? "not full" : "full";
    const now = disk !== undefined && isFull(disk.percent, limits, before) ? "full" : "not full";
    if (now === before) return;
    this.#full = now === "full" ? disk : undefined;
    if (this.#full === undefined) logger.info({}, "the disk has space again: taking new tasks");
    else logger.warn({ ...disk }, "the disk is full: this node takes no new tasks");
    onChange();
  }

  async #clean(disk: Disk, signal: AbortSignal): Promise<void> {
    const { clock, images, limits, logger } = this.#options;
    const isEnough = async (): Promise<boolean> => {
      const now = await this.#fullestDisk();
      return now === undefined || isClean(now.percent, limits);
    };
    try {
      const removed = (await images?.clean(isEnough, signal)) ?? 0;
      if (removed > 0) return;
      logger.warn({ ...disk }, "the disk is filling up, and there are no unused images to remove");
    } catch (cause) {
      signal.throwIfAborted();
      if (!(cause instanceof ClusterError)) throw cause;
      const { message: reason } = cause;
      logger.warn({ ...disk, reason }, "the disk is filling up, and images cannot be removed");
    }
    this.#nextCleaningMs = clock.nowMs() + PAUSE_MS;
  }

  async #fullestDisk(): Promise<Disk | undefined> {
    const { blocksOf = statfs, folders } = this.#options;
    const disks: Disk[] = [];
    for (const folder of folders()) {
      try {
        disks.push({ folder, percent: usedPercent(await blocksOf(folder)) });
      } catch {
        // The engine may run in another mount namespace: nothing is known of its disk.
      }
    }
    return disks.toSorted((a, b) => b.percent - a.percent)[0];
  }
}
