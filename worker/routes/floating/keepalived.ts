/**
 * Drives the keepalived of this host: writes its configuration, reloads it, and removes the
 * addresses that a killed one leaves behind. keepalived is left alone while there is no route
 * table, as after a restart without managers.
 */
import { access, mkdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";

import { Limiter } from "../../../shared/async/limiter.js";
import { Wakeup } from "../../../shared/async/wakeup.js";
import { replaceFile } from "../../../shared/durable-file.js";
import { TaskRefusedError } from "../../../shared/errors/engine-errors.js";
import {
  type FloatingGroup,
  KEEPALIVED_CONFIG,
  VRRP_PID_FILE,
} from "../../../shared/model/floating-address.js";
import type { NodeId, TaskId } from "../../../shared/model/ids.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { Kernel } from "../../network/kernel/kernel.js";
import { taskFolder, tasksWithFolder } from "../task-folders.js";
import { configuredAddresses, keepalivedConfig } from "./core/keepalived-config.js";

export interface KeepalivedOptions {
  readonly nodeId: NodeId;
  readonly kernel: Pick<Kernel, "run">;
  readonly clock: Clock;
  readonly logger: Logger;
}

const RETRY_MS = 500;
/** A new task may arrive before the first route table. */
const TABLE_WAIT_MS = 30_000;
const NEVER = new AbortController().signal;

export class Keepalived {
  readonly #options: KeepalivedOptions;
  readonly #prefix: string;
  readonly #pids = new Map<TaskId, number>();
  /**
   * The configuration of each task. A task that an earlier `skepd` has started is reloaded once.
   */
  readonly #loaded = new Map<TaskId, string>();
  readonly #changes = new Limiter(1);
  readonly #wakeup = new Wakeup();
  #config: string | undefined;

  constructor(options: KeepalivedOptions) {
    this.#options = options;
    this.#prefix = `skep.floating.${options.nodeId}.`;
  }

  /**
   * If there are no groups, keepalived is left alone: its service is about to be removed, which
   * releases the addresses.
   */
  setGroups(groups: readonly FloatingGroup[] = []): void {
    this.#config = groups.length === 0 ? undefined : keepalivedConfig(groups, this.#options.nodeId);
    this.#wakeup.wake();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    while (!signal.aborted)
      try {
        await this.#changes.run(() => this.#reloadAll(), NEVER);
        await this.#wakeup.wait(signal);
      } catch (error) {
        const isStarting = (error as NodeJS.ErrnoException).code === "ENOENT";
        logger[isStarting ? "debug" : "warn"]({ error }, "cannot reload keepalived");
        await this.#wakeup.waitAtMost(clock, RETRY_MS, signal);
      }
  }

  tasks(): Promise<TaskId[]> {
    return tasksWithFolder(this.#prefix);
  }

  /** @returns the folder to mount @throws TaskRefusedError */
  async prepare(taskId: TaskId, signal: AbortSignal): Promise<string> {
    for (let waitedMs = 0; this.#config === undefined; waitedMs += RETRY_MS) {
      if (waitedMs >= TABLE_WAIT_MS)
        throw new TaskRefusedError("the managers have not sent the floating IP addresses");
      await this.#options.clock.sleep(RETRY_MS, signal);
    }
    const config = this.#config;
    const folder = taskFolder(this.#prefix, taskId);
    try {
      await rm(folder, { recursive: true, force: true });
      await mkdir(folder, { mode: 0o700 });
      await replaceFile(this.#fileOf(taskId), config, "soon");
    } catch (cause) {
      throw new TaskRefusedError(`cannot create its directory: ${(cause as Error).message}`, {
        cause,
      });
    }
    this.#loaded.set(taskId, config);
    return folder;
  }

  adopt(taskId: TaskId, pid: number): void {
    this.#pids.set(taskId, pid);
    this.#wakeup.wake();
  }

  /** Cleans up after a task that has ended. */
  async remove(taskId: TaskId): Promise<void> {
    await this.#changes
      .run(async () => {
        this.#pids.delete(taskId);
        this.#loaded.delete(taskId);
        // If another task runs, it has removed the addresses at its start, and may hold them by
        // now.
        if (this.#pids.size === 0) await this.#releaseAddresses(taskId);
        await rm(taskFolder(this.#prefix, taskId), { recursive: true, force: true });
      }, NEVER)
      .catch((error: unknown) => {
        this.#options.logger.warn({ taskId, error }, "cannot clean up after keepalived");
      });
  }

  async #reloadAll(): Promise<void> {
    const config = this.#config;
    for (const [taskId, pid] of this.#pids) {
      if (config === undefined || this.#loaded.get(taskId) === config) continue;
      // Before it has written this file, keepalived ignores the signal.
      await access(`/proc/${pid}/root${VRRP_PID_FILE}`);
      await replaceFile(this.#fileOf(taskId), config, "soon");
      process.kill(pid, "SIGHUP");
      this.#loaded.set(taskId, config);
    }
  }

  /**
   * Failures are ignored: a task that was refused has no file, and `ip` fails for an address that
   * this host does not have.
   */
  async #releaseAddresses(taskId: TaskId): Promise<void> {
    const config = await readFile(this.#fileOf(taskId), "utf8").catch(() => "");
    for (const address of configuredAddresses(config))
      await this.#options.kernel.run(["ip", "address", "delete", ...address.split(" ")]);
  }

  #fileOf(taskId: TaskId): string {
    return join(taskFolder(this.#prefix, taskId), KEEPALIVED_CONFIG);
  }
}
