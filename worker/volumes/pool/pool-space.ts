/** Measures the pool, resizes its file, and stops Skep's own writers before the applications lack room. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";

import { Limiter } from "../../../shared/async/limiter.js";
import { pause } from "../../../shared/async/signals.js";
import { MINUTE_MS, SECOND_MS } from "../../../shared/core/time.js";
import type { PoolDescription } from "../../../shared/docker-api/pool.js";
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import { describeRoom, type DiskRoom } from "../../../shared/model/disk-room.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { stopOnShortage } from "../disk-guard/disk-guard.js";
import {
  type Allocation,
  type Backing,
  nextMeasureMs,
  planResize,
  type PoolUsage,
  poolUsage,
  reserveOf,
  type Resize,
  roomState,
  writerFloor,
} from "./core/pool-room.js";
import type { AttachedPool, PoolMountOptions } from "./pool-mount.js";

const SECTOR_BYTES = 512;
/** Room that is freed is often needed again soon, as after a backup. */
const SHRINK_AFTER_MS = 5 * MINUTE_MS;
const GROW_RETRY_MS = 10 * SECOND_MS;

interface PoolSpaceOptions extends Pick<PoolMountOptions, "hostname" | "measureDisk"> {
  /** Called when `state` changes. */
  readonly onChange: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class PoolSpace {
  readonly #options: PoolSpaceOptions;
  readonly #resizes = new Limiter(1);
  #usage: PoolUsage | undefined;
  #state: PoolDescription["Room"];
  #isShrinking = false;
  #surplusSinceMs: number | undefined;
  #nextGrowMs = -Infinity;

  constructor(options: PoolSpaceOptions) {
    this.#options = options;
  }

  /** The result of the last measurement. */
  get usage(): PoolUsage | undefined {
    return this.#usage;
  }

  get state(): PoolDescription["Room"] {
    return this.#state;
  }

  /** Call this when the host no longer has a pool. */
  forget(): void {
    this.#usage = undefined;
    this.#state = undefined;
  }

  /** Grows the file if that is due and possible. @returns the usage afterwards */
  async makeRoom(pool: AttachedPool): Promise<PoolUsage> {
    const { clock, onChange } = this.#options;
    const grow = async (): Promise<PoolUsage> => {
      const { resize, usage } = await this.#measure(pool);
      if (resize?.kind !== "grow" || clock.nowMs() < this.#nextGrowMs) return usage;
      if (!(await this.#resize(pool, resize))) this.#nextGrowMs = clock.nowMs() + GROW_RETRY_MS;
      return (await this.#measure(pool)).usage;
    };
    // A round does not wait while the kernel moves data.
    if (this.#isShrinking && this.#usage !== undefined) return this.#usage;
    const usage = await this.#resizes.run(grow);
    const before = this.#state;
    this.#usage = usage;
    this.#state = roomState(usage, before);
    if (this.#state !== before) onChange();
    return usage;
  }

  /** Shrinks the file by one step if much of it has been free for a while. */
  releaseRoom(pool: AttachedPool): Promise<void> {
    const { clock } = this.#options;
    return this.#resizes.run(async () => {
      const { resize } = await this.#measure(pool);
      if (resize?.kind !== "shrink") {
        this.#surplusSinceMs = undefined;
        return;
      }
      this.#surplusSinceMs ??= clock.nowMs();
      if (clock.nowMs() - this.#surplusSinceMs < SHRINK_AFTER_MS) return;
      this.#isShrinking = true;
      if (!(await this.#resize(pool, resize))) this.#surplusSinceMs = undefined;
      this.#isShrinking = false;
    });
  }

  /** The room for a writer, including what the file may grow by. */
  room(pool: AttachedPool, usage: PoolUsage): DiskRoom {
    return {
      Path: pool.file ?? "its pool",
      FreeBytes: usage.freeBytes + usage.growableBytes,
      ReserveBytes: reserveOf(usage),
    };
  }

  describeShortage(pool: AttachedPool, usage: PoolUsage): string {
    return describeRoom(this.#options.hostname, {
      ...this.room(pool, usage),
      FreeBytes: usage.freeBytes,
    });
  }

  /** Keeps the pool ahead of a writer for as long as it can. @returns the shortage; undefined if the signal has aborted */
  async untilShort(pool: AttachedPool, signal: AbortSignal): Promise<string | undefined> {
    let usage = await this.makeRoom(pool);
    const floorBytes = writerFloor(usage);
    while (usage.freeBytes >= floorBytes) {
      await pause(this.#options.clock, nextMeasureMs(usage, floorBytes), signal);
      if (signal.aborted) return undefined;
      usage = await this.makeRoom(pool);
    }
    return this.describeShortage(pool, usage);
  }

  /** Aborts `write` when the pool has reached its reserve. @throws FailedPreconditionError with that cause */
  whileRoom<T>(
    pool: AttachedPool,
    what: string,
    write: (signal: AbortSignal) => Promise<T>,
    signal: AbortSignal,
  ): Promise<T> {
    return stopOnShortage(what, (until) => this.untilShort(pool, until), write, signal);
  }

  async #measure(pool: AttachedPool): Promise<{ usage: PoolUsage; resize: Resize | undefined }> {
    if (pool.file === undefined)
      return { usage: poolUsage(readAllocation(pool.uuid)), resize: undefined };
    const disk = await this.#options.measureDisk();
    const { blocks, size } = statSync(pool.file);
    const backing: Backing = { ...disk, holeBytes: Math.max(0, size - blocks * SECTOR_BYTES) };
    const usage = poolUsage(readAllocation(pool.uuid), backing);
    return { usage, resize: planResize(usage, backing) };
  }

  /** @returns whether it has succeeded */
  async #resize(pool: AttachedPool, { kind, sizeBytes }: Resize): Promise<boolean> {
    const { logger } = this.#options;
    try {
      await pool.run({ purpose: `${kind} the pool`, words: [kind, sizeBytes] });
      logger.debug({ sizeBytes }, "resized the pool");
      return true;
    } catch (error) {
      logger.warn({ error, sizeBytes }, "failed to resize the pool");
      return false;
    }
  }
}

/** These files are in memory, so an idle pool costs neither a process nor a read of the disk. */
function readAllocation(uuid: string): Allocation {
  const root = join("/sys/fs/btrfs", uuid);
  const sum = (...paths: string[]): number =>
    paths.reduce((total, path) => total + Number(readFileSync(join(root, path), "utf8")), 0);
  const count = (...paths: string[]): number => sum(...paths.map((path) => `allocation/${path}`));
  try {
    const devices = readdirSync(join(root, "devices"));
    return {
      sizeBytes: sum(...devices.map((name) => `devices/${name}/size`)) * SECTOR_BYTES,
      allocatedBytes: count("data/disk_total", "metadata/disk_total", "system/disk_total"),
      data: {
        totalBytes: count("data/total_bytes"),
        usedBytes: count("data/bytes_used", "data/bytes_reserved", "data/bytes_may_use"),
      },
      metadata: {
        totalBytes: count("metadata/total_bytes"),
        usedBytes: count("metadata/bytes_used", "metadata/bytes_reserved", "global_rsv_size"),
      },
    };
  } catch (cause) {
    throw new UnavailableError(`failed to measure the pool: ${(cause as Error).message}`, {
      cause,
    });
  }
}
