/**
 * The directory with the logs of this host's ended tasks, one file for each. The files are its whole
 * state. It makes room before it writes, and writes nothing to a disk that is filling up.
 */
import { readdir, rm, statfs } from "node:fs/promises";
import { join } from "node:path";

import { Limiter } from "../../shared/async/limiter.js";
import { makePrivateFolder, replaceFile } from "../../shared/durable-file.js";
import type { TaskId } from "../../shared/model/ids.js";
import type { LogLines, LogOptions } from "../../shared/model/task-log.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import { usageOf, usedPercent } from "../disk/core/disk-space.js";
import type { DiskCleaner } from "../disk/disk-monitor.js";
import {
  type ArchiveFile,
  ArchiveFileBuilder,
  describeArchiveFile,
  readArchiveFile,
} from "./archive-file.js";
import {
  type ArchiveLimits,
  bytesPerLog,
  type EndedTask,
  exceededLimit,
  isExpired,
  isFirstFailure,
  type KeptLog,
  nextToRemove,
} from "./core/retention.js";

export interface LogArchiveOptions {
  readonly folder: string;
  readonly limits: ArchiveLimits;
  /** No log may bring the disk to this usage. */
  readonly diskPercentMax: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** A failure of the disk costs logs and a warning. Only `read` throws. */
export class LogArchive implements DiskCleaner {
  readonly #options: LogArchiveOptions;
  readonly #logs = new Map<TaskId, KeptLog>();
  readonly #lock = new Limiter(1);
  #isLoaded = false;

  constructor(options: LogArchiveOptions) {
    this.#options = options;
  }

  /** The result includes all changes that have begun. */
  async logs(): Promise<ReadonlyMap<TaskId, KeptLog>> {
    await this.#change(() => Promise.resolve());
    return this.#logs;
  }

  /** @throws FailedPreconditionError the file is damaged */
  read({ taskId }: KeptLog, options: LogOptions): AsyncIterable<LogLines> {
    return readArchiveFile(this.#pathOf(taskId), options);
  }

  newFile(): ArchiveFileBuilder {
    return new ArchiveFileBuilder(bytesPerLog(this.#options.limits));
  }

  /** Writes a file without lines, so that the next `skepd` also knows whose log is to be copied. */
  register(task: EndedTask): Promise<void> {
    return this.#change(async () => {
      const { clock, limits } = this.#options;
      if (limits.bytes === 0 || this.#logs.has(task.taskId) || isExpired(task, clock.wallMs()))
        return;
      const isFirst = isFirstFailure(task, [...this.#logs.values()]);
      await this.#write(
        await this.newFile().build({ ...task, isFirstFailure: isFirst, fileBytes: 0 }),
      );
    });
  }

  /** Replaces the file of a registered task. A log without lines is not kept. */
  complete(file: ArchiveFile): Promise<void> {
    return this.#change(async () => {
      if (!this.#logs.has(file.log.taskId)) return;
      if (file.log.firstTime === undefined) await this.#remove(file.log);
      else await this.#write(file);
    });
  }

  /** Removes the logs that have expired, or exceed limits that were lowered. */
  prune(): Promise<void> {
    return this.#change(async () => {
      const wallMs = this.#options.clock.wallMs();
      for (const log of this.#logs.values()) if (isExpired(log, wallMs)) await this.#remove(log);
      await this.#enforceLimits();
    });
  }

  folders(): readonly string[] {
    return [this.#options.folder];
  }

  /** Frees a disk that is filling up. @returns the number of removed logs */
  async clean(isEnough: () => Promise<boolean>, signal: AbortSignal): Promise<number> {
    let removed = 0;
    await this.#change(async () => {
      while (!signal.aborted && !(await isEnough())) {
        const log = nextToRemove([...this.#logs.values()], "bytes");
        if (log === undefined) return;
        await this.#remove(log);
        removed++;
      }
    });
    if (removed > 0)
      this.#options.logger.info(
        { removed },
        "removed logs of ended tasks, because the disk is filling up",
      );
    return removed;
  }

  #change(work: () => Promise<void>): Promise<void> {
    return this.#lock.run(async () => {
      try {
        if (!this.#isLoaded) await this.#load();
        await work();
      } catch (error) {
        this.#options.logger.warn({ error }, "cannot keep the logs of ended tasks");
      }
    });
  }

  async #load(): Promise<void> {
    const { folder, logger } = this.#options;
    await makePrivateFolder(folder);
    for (const name of await readdir(folder)) {
      const path = join(folder, name);
      const log = await describeArchiveFile(path).catch((error: unknown) => {
        // A lack of file descriptors says nothing about the file.
        if (["EMFILE", "ENFILE"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
        logger.warn({ path, reason: (error as Error).message }, "removing a damaged log");
        return undefined;
      });
      if (log?.taskId === name) this.#logs.set(log.taskId, log);
      else await rm(path, { recursive: true, force: true });
    }
    this.#isLoaded = true;
  }

  async #write({ content, log }: ArchiveFile): Promise<void> {
    const { taskId } = log;
    if (!(await this.#diskHasRoom(log.fileBytes))) {
      this.#options.logger.warn({ taskId }, "the disk is filling up: the task's log is not kept");
      await this.#remove(log);
      return;
    }
    this.#logs.set(taskId, log);
    try {
      await this.#enforceLimits();
      // A sync would delay those of the Raft log.
      if (this.#logs.has(taskId)) await replaceFile(this.#pathOf(taskId), content, "soon");
    } catch (error) {
      await this.#remove(log);
      await rm(`${this.#pathOf(taskId)}.new`, { force: true });
      throw error;
    }
  }

  async #diskHasRoom(bytes: number): Promise<boolean> {
    const { diskPercentMax, folder } = this.#options;
    // An administrator may have deleted the directory.
    await makePrivateFolder(folder);
    const usage = usageOf(folder, await statfs(folder));
    return usedPercent({ ...usage, UsedBytes: usage.UsedBytes + bytes }) < diskPercentMax;
  }

  async #enforceLimits(): Promise<void> {
    for (;;) {
      const logs = [...this.#logs.values()];
      const scarce = exceededLimit(logs, this.#options.limits);
      const log = scarce && nextToRemove(logs, scarce);
      if (log === undefined) return;
      await this.#remove(log);
    }
  }

  async #remove({ taskId }: KeptLog): Promise<void> {
    this.#logs.delete(taskId);
    await rm(this.#pathOf(taskId), { force: true });
  }

  #pathOf(taskId: TaskId): string {
    return join(this.#options.folder, taskId);
  }
}
