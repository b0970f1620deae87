/**
 * The pool of this host: it connects the parts, keeps an existing pool attached and large enough, and describes
 * it to the managers. docs/design/standbys.md has the reasons.
 */
import { join } from "node:path";

import { runConcurrently } from "../../../shared/async/run-concurrently.js";
import { pause } from "../../../shared/async/signals.js";
import { Wakeup } from "../../../shared/async/wakeup.js";
import { MINUTE_MS, SECOND_MS } from "../../../shared/core/time.js";
import type { PoolDescription } from "../../../shared/docker-api/pool.js";
import { ClusterError, FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { EngineUnavailableError } from "../../../shared/errors/engine-errors.js";
import type { DiskRoom } from "../../../shared/model/disk-room.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { DiskLimits } from "../../disk/core/disk-space.js";
import type { Disks } from "../../disk/disks.js";
import type { VolumeList } from "../../engine/docker/volume-list.js";
import { roomOf } from "../disk-guard/core/reserve.js";
import type { VolumeEngine } from "../volume-engine.js";
import { BtrfsSnapshots } from "./btrfs-snapshots.js";
import { type Backing, nextMeasureMs, type PoolUsage } from "./core/pool-room.js";
import { Freezer } from "./freezer.js";
import { type AttachedPool, PoolMount } from "./pool-mount.js";
import { PoolSpace } from "./pool-space.js";
import { poolUnavailableReason } from "./pool-support.js";
import { PooledCopies } from "./pooled-copies.js";
import type { Snapshots } from "./snapshots.js";
import { TaskVolumes } from "./task-volumes.js";

/** How often leftovers are looked for, and a host without a pool is checked again. */
const UPKEEP_PERIOD_MS = MINUTE_MS;
const ATTACH_RETRY_MS = 10 * SECOND_MS;

export interface HostPoolOptions {
  readonly engine: VolumeEngine;
  readonly list: Pick<VolumeList, "refresh">;
  readonly dataDir: string;
  /** The value of `--pool-device`. */
  readonly device?: string | undefined;
  readonly disks: Pick<Disks, "measure">;
  readonly limits: DiskLimits;
  readonly hostname: string;
  /** Called when `description` may have changed. */
  readonly onChange: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class HostPool {
  readonly snapshots: Snapshots;
  readonly copies: PooledCopies;
  readonly tasks: TaskVolumes;
  readonly #options: HostPoolOptions;
  readonly #mount: PoolMount;
  readonly #space: PoolSpace;
  readonly #wakeup = new Wakeup();
  #unavailableReason = poolUnavailableReason();
  #reported: string;

  constructor(options: HostPoolOptions) {
    const { clock, dataDir, device, engine, hostname, logger } = options;
    this.#options = options;
    const directory = join(dataDir, "pool");
    const shared = {
      engine,
      directory,
      hostname,
      measureDisk: () => this.#measureDisk(),
      unavailableReason: () => this.#unavailableReason,
      onChange: () => this.#report(),
      clock,
      logger,
    };
    const onChange = (): void => {
      if (this.#mount.attached !== undefined) this.#wakeup.wake();
      this.#report();
    };
    const mount = new PoolMount({ ...shared, device, onChange });
    const space = new PoolSpace(shared);
    const freezer = new Freezer({ client: engine.client, record: mount.freezes, clock, logger });
    this.#mount = mount;
    this.#space = space;
    this.snapshots = new BtrfsSnapshots({ ...shared, mount, space, freezer });
    this.copies = new PooledCopies({ ...shared, mount, space, freezer });
    this.tasks = new TaskVolumes({ ...shared, mount, copies: this.copies });
    this.#reported = JSON.stringify(this.description);
  }

  get description(): PoolDescription {
    if (this.#unavailableReason !== undefined) return { Unavailable: this.#unavailableReason };
    const { device, failure } = this.#mount;
    const { state } = this.#space;
    return {
      ...(device !== undefined && { Device: device }),
      ...(state !== undefined && { Room: state }),
      ...(failure !== undefined && { Error: failure }),
    };
  }

  /** Undefined unless a pool is attached. */
  get usage(): PoolUsage | undefined {
    return this.#mount.attached && this.#space.usage;
  }

  /** @returns the room for writes to this volume; undefined unless it is pooled */
  async roomOf(volume: string, signal: AbortSignal): Promise<DiskRoom | undefined> {
    if (!(await this.tasks.attachFor([volume], signal))) return undefined;
    const measure = async (pool: AttachedPool): Promise<DiskRoom> =>
      this.#space.room(pool, await this.#space.makeRoom(pool));
    return await this.#mount.use(measure, signal);
  }

  /** See `PoolSpace.untilShort`. */
  untilShort(signal: AbortSignal): Promise<string | undefined> {
    return this.#mount.use((pool) => this.#space.untilShort(pool, signal), signal);
  }

  /** See `PoolSpace.whileRoom`. */
  whileRoom<T>(
    what: string,
    write: (signal: AbortSignal) => Promise<T>,
    signal: AbortSignal,
  ): Promise<T> {
    return this.#mount.use((pool) => this.#space.whileRoom(pool, what, write, signal), signal);
  }

  /** Runs until `signal` aborts. Tasks keep their volumes after that, but the pool no longer grows. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    this.#mount.resume();
    // The engine may take long to answer, and the last process may have died together with its helper.
    if (this.#unavailableReason === undefined) this.#mount.freezes.thaw();
    try {
      await runConcurrently(signal, [
        async (until) => {
          while (!until.aborted)
            await this.#wakeup.waitAtMost(clock, await this.#keepRoom(until), until);
        },
        async (until) => {
          while (!until.aborted) {
            await this.upkeep(until).catch((error: unknown) => this.#logFailure(error, until));
            await pause(clock, UPKEEP_PERIOD_MS, until);
          }
        },
      ]);
    } finally {
      await this.#mount.stop();
    }
  }

  /** The work that `run` does once a minute. */
  async upkeep(signal: AbortSignal): Promise<void> {
    this.#unavailableReason = poolUnavailableReason();
    try {
      if (this.#unavailableReason !== undefined) return;
      // The next order tries again to create the pool.
      if (!this.#mount.exists) this.#mount.failure = undefined;
      else if (await this.copies.settleLeftovers(signal)) await this.#options.list.refresh(signal);
      await this.#mount.removeIfEmpty();
    } finally {
      if (!this.#mount.exists) this.#space.forget();
      this.#report();
    }
  }

  /** @returns the time until the next pass */
  async #keepRoom(signal: AbortSignal): Promise<number> {
    if (this.#unavailableReason !== undefined) return UPKEEP_PERIOD_MS;
    const resize = async (pool: AttachedPool): Promise<number> => {
      const usage = await this.#space.makeRoom(pool);
      if (usage.freeBytes > usage.headroomBytes) await this.#space.releaseRoom(pool);
      return usage.growableBytes > 0 ? nextMeasureMs(usage, 0) : SECOND_MS;
    };
    try {
      return (await this.#mount.useExisting(resize, signal)) ?? UPKEEP_PERIOD_MS;
    } catch (error) {
      this.#logFailure(error, signal);
      return error instanceof EngineUnavailableError ? SECOND_MS : ATTACH_RETRY_MS;
    }
  }

  async #measureDisk(): Promise<Omit<Backing, "holeBytes">> {
    const { dataDir, disks, limits } = this.#options;
    const usage = await disks.measure(join(dataDir, "pool"));
    if (usage === undefined) throw new FailedPreconditionError(`failed to measure ${dataDir}`);
    return { room: roomOf(usage, limits), diskBytes: usage.TotalBytes };
  }

  #report(): void {
    const report = JSON.stringify(this.description);
    if (report === this.#reported) return;
    this.#reported = report;
    this.#options.onChange();
  }

  #logFailure(error: unknown, signal: AbortSignal): void {
    const { logger } = this.#options;
    if (signal.aborted) return;
    if (error instanceof EngineUnavailableError)
      logger.debug({ error }, "the pool awaits the engine");
    else if (error instanceof ClusterError) logger.warn({ error }, "failed to look after the pool");
    else logger.error({ error }, "failed to look after the pool");
  }
}
