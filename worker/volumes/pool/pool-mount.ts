/**
 * Creates, attaches and removes the btrfs file system of a pool. A pool is attached while its helper has it
 * mounted, and the link to its device exists. Tasks keep their own mounts when the helper ends.
 */
import { existsSync, readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";

import { Limiter } from "../../../shared/async/limiter.js";
import { abortable } from "../../../shared/async/signals.js";
import { makePrivateFolder, replaceLink, syncFolder } from "../../../shared/durable-file.js";
import { FailedPreconditionError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import { EngineUnavailableError } from "../../../shared/errors/engine-errors.js";
import { describeRoom, describeSize } from "../../../shared/model/disk-room.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { programPath } from "../../../shared/program-path.js";
import { DEVICE_LINKS } from "../../engine/core/pooled-options.js";
import { derivedCopyId } from "../../engine/docker/volume-ids.js";
import { uncancelled, type VolumeEngine } from "../volume-engine.js";
import { parseContent, type PoolContent } from "./core/layout.js";
import { type Backing, firstSize, POOL_BYTES_MIN } from "./core/pool-room.js";
import { FreezeRecord } from "./freeze-record.js";
import { type PoolCommand, PoolHelper } from "./pool-helper.js";

export interface AttachedPool {
  readonly uuid: string;
  /** Absent if the pool has a disk of its own. */
  readonly file: string | undefined;
  /** See `PoolHelper.run`. */
  run(command: PoolCommand): Promise<readonly string[]>;
}

export interface PoolMountOptions {
  readonly engine: VolumeEngine;
  /** The pool's own directory, which has its file. */
  readonly directory: string;
  /** The value of `--pool-device`. */
  readonly device: string | undefined;
  /** Measures the disk of `directory`. */
  readonly measureDisk: () => Promise<Omit<Backing, "holeBytes">>;
  /** Why the host cannot have a pool. */
  readonly unavailableReason: () => string | undefined;
  readonly hostname: string;
  /** Called when a pool has been attached, or has failed to. */
  readonly onChange: () => void;
  readonly logger: Logger;
}

export class PoolMount {
  readonly freezes: FreezeRecord;
  /** The directory of the named pipes for transfers. */
  readonly pipes: string;
  /** Why the last attempt to attach the pool has failed. */
  failure: string | undefined;
  readonly #options: PoolMountOptions;
  readonly #file: string;
  readonly #helperName: string;
  /** It is read at once, because an upgrade replaces the file before it restarts this process. */
  readonly #script = readFileSync(programPath("worker/volumes/pool/pool.sh"), "utf8");
  readonly #changes = new Limiter(1);
  #current: { readonly helper: PoolHelper; readonly pool: AttachedPool } | undefined;
  #users = 0;
  #isStopped = false;

  constructor(options: PoolMountOptions) {
    this.#options = options;
    this.#file = join(options.directory, "pool.btrfs");
    this.pipes = join(options.directory, "pipes");
    // Several daemons may share an engine, and a host keeps its pool when it gets another node id.
    this.#helperName = `skep-pool-${derivedCopyId(options.directory).slice(0, 12)}`;
    this.freezes = new FreezeRecord(join(DEVICE_LINKS, `${this.#helperName}.frozen`));
  }

  get exists(): boolean {
    return this.#options.device !== undefined || existsSync(this.#file);
  }

  /** The disk of its own. A pool that is a file stays one until it is empty, so that no copy gets lost. */
  get device(): string | undefined {
    return existsSync(this.#file) ? undefined : this.#options.device;
  }

  get attached(): AttachedPool | undefined {
    return this.#current?.helper.hasEnded === false ? this.#current.pool : undefined;
  }

  /** Runs `work` with the pool, which is created if the host has none. */
  use<T>(work: (pool: AttachedPool) => Promise<T>, signal: AbortSignal): Promise<T> {
    return this.#asUser(async () => {
      const attach = (): Promise<AttachedPool> => this.#changes.run(() => this.#attach(), signal);
      return await work(await abortable(attach(), signal));
    });
  }

  /** @returns undefined if the host has no pool */
  useExisting<T>(
    work: (pool: AttachedPool) => Promise<T>,
    signal: AbortSignal,
  ): Promise<T | undefined> {
    return this.#asUser(async () => {
      const exists = await this.#changes.run(() => Promise.resolve(this.exists), signal);
      return exists ? await this.use(work, signal) : undefined;
    });
  }

  /** Gives the file's room back to the disk, unless the pool has a subvolume or a user. */
  removeIfEmpty(): Promise<void> {
    return this.#changes.run(async () => {
      const current = this.#current;
      if (current?.pool.file === undefined || this.#users > 0) return;
      // The lines are not parsed, because a subvolume that a person has made counts too.
      const lines = await current.pool.run({ purpose: "list the pool", words: ["list"] });
      if (lines.length > 0) return;
      await current.helper.remove();
      this.#current = undefined;
      await rm(join(DEVICE_LINKS, current.pool.uuid), { force: true });
      await rm(this.#file);
      await syncFolder(this.#options.directory);
      this.#options.logger.info({ file: this.#file }, "removed the empty pool");
    });
  }

  resume(): void {
    this.#isStopped = false;
  }

  /** Ends the helper. The pool is not attached again until `resume`. */
  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#changes.run(async () => await this.#current?.helper.disconnect());
  }

  async #asUser<T>(work: () => Promise<T>): Promise<T> {
    this.#users++;
    try {
      return await work();
    } finally {
      this.#users--;
    }
  }

  async #attach(): Promise<AttachedPool> {
    if (this.attached !== undefined) return this.attached;
    if (this.#isStopped) throw new UnavailableError("the node's agent is ending");
    const { engine, onChange, unavailableReason } = this.#options;
    const reason = unavailableReason();
    if (reason !== undefined) throw new FailedPreconditionError(reason);
    try {
      await engine.removeContainer(this.#helperName);
      this.freezes.thaw();
      this.freezes.end();
      this.#current = await this.#start();
      this.failure = undefined;
      return this.#current.pool;
    } catch (error) {
      if (!(error instanceof EngineUnavailableError)) this.failure = (error as Error).message;
      throw error;
    } finally {
      onChange();
    }
  }

  async #start(): Promise<{ helper: PoolHelper; pool: AttachedPool }> {
    const { directory, engine, logger } = this.#options;
    const { device } = this;
    await makePrivateFolder(directory);
    await rm(this.pipes, { recursive: true, force: true });
    const newBytes = this.exists ? undefined : await this.#firstSize();
    const spec = { name: this.#helperName, script: this.#script, directory, device };
    const helper = await PoolHelper.start(engine, spec, uncancelled());
    try {
      if (newBytes !== undefined)
        await helper.run({ purpose: "create the pool", words: ["create", newBytes] });
      const lines = await helper.run({ purpose: "mount the pool", words: ["open"] });
      const [mounted = "", uuid = ""] = lines.slice(-2);
      if (!/^[\da-f-]{36}$/.test(uuid))
        throw new FailedPreconditionError(`failed to identify the pool: ${lines.join("; ")}`);
      await replaceLink(join(DEVICE_LINKS, uuid), mounted);
      const file = device === undefined ? this.#file : undefined;
      logger.info({ device: mounted, file }, "attached the pool");
      if (device !== this.#options.device)
        logger.warn({ file }, "--pool-device takes effect only when the pool's file is empty");
      return { helper, pool: { uuid, file, run: (command) => helper.run(command) } };
    } catch (error) {
      await helper.remove();
      if (newBytes !== undefined) await rm(this.#file, { force: true });
      throw error;
    }
  }

  async #firstSize(): Promise<number> {
    const disk = await this.#options.measureDisk();
    const sizeBytes = firstSize(disk);
    if (sizeBytes !== undefined) return sizeBytes;
    throw new FailedPreconditionError(
      `a pool needs ${describeSize(POOL_BYTES_MIN)}, but ${describeRoom(this.#options.hostname, disk.room)}`,
    );
  }
}

/** @param command `scan` syncs the pool first */
export async function readContent(
  pool: AttachedPool,
  command: "list" | "scan",
): Promise<PoolContent> {
  return parseContent(await pool.run({ purpose: "list the pool", words: [command] }));
}
