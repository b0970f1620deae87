/**
 * Copies the logs of ended tasks from the engine into the archive. It works in the background, after
 * the end of a task is reported. Only the removal of the ended container waits for it.
 */
import { setMaxListeners } from "node:events";

import { Limiter } from "../../shared/async/limiter.js";
import { childController, onAbort, pause } from "../../shared/async/signals.js";
import { Wakeup } from "../../shared/async/wakeup.js";
import { HOUR_MS, MINUTE_MS, SECOND_MS } from "../../shared/core/time.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";
import { EngineUnavailableError } from "../../shared/errors/engine-errors.js";
import type { TaskId } from "../../shared/model/ids.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Engine, LogSource } from "../engine/engine.js";
import type { ArchiveFileBuilder } from "./archive-file.js";
import type { EndedTask } from "./core/retention.js";
import type { LogArchive } from "./log-archive.js";

/** The copy waits this long, so that the task's successor starts first. */
const COPY_DELAY_MS = 5 * SECOND_MS;
const COPY_LIMIT_MS = MINUTE_MS;
/**
 * How many of the last lines each attempt reads, since a service's log may have no limit. The
 * second attempt asks for few, so that even a slow engine delivers them.
 */
const LINES_BY_ATTEMPT = [500_000, 10_000];
/** The background makes one copy at a time, which leaves one for removals. */
const CONCURRENT_COPIES = 2;
const PRUNE_PERIOD_MS = HOUR_MS;

export interface LogKeeperOptions {
  readonly archive: LogArchive;
  readonly engine: LogSource & Pick<Engine, "ping">;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class LogKeeper {
  readonly #options: LogKeeperOptions;
  readonly #copies = new Map<TaskId, Promise<void>>();
  readonly #limiter = new Limiter(CONCURRENT_COPIES);
  readonly #wakeup = new Wakeup();
  readonly #stopping = new AbortController();
  #hasNewTasks = false;

  constructor(options: LogKeeperOptions) {
    this.#options = options;
    // Each waiting copy has a listener; Node.js warns of a leak above ten.
    setMaxListeners(0, this.#stopping.signal);
  }

  taskEnded(task: EndedTask): void {
    if (this.#stopping.signal.aborted) return;
    void this.#options.archive.register(task);
    this.#hasNewTasks = true;
    this.#wakeup.wake();
  }

  /**
   * Copies the log of an ended task now.
   * @returns false if the call must be repeated, because the engine is away or `skepd` stops
   */
  async flush(taskId: TaskId): Promise<boolean> {
    const copy =
      this.#copies.get(taskId) ?? this.#copy(taskId).finally(() => this.#copies.delete(taskId));
    this.#copies.set(taskId, copy);
    try {
      await copy;
    } catch (error) {
      if (this.#stopping.signal.aborted || error instanceof EngineUnavailableError) return false;
      this.#options.logger.error({ taskId, error }, "copying a log failed");
    }
    return true;
  }

  /** Runs until `signal` aborts. Nothing is written afterwards. */
  async run(signal: AbortSignal): Promise<void> {
    const { archive, clock } = this.#options;
    onAbort(signal, () => this.#stopping.abort(signal.reason));
    while (!signal.aborted) {
      await archive.prune();
      await this.#copyRegistered(signal);
      if (!this.#hasNewTasks) await this.#wakeup.waitAtMost(clock, PRUNE_PERIOD_MS, signal);
    }
    await Promise.allSettled(this.#copies.values());
    await archive.logs();
  }

  async #copyRegistered(signal: AbortSignal): Promise<void> {
    const { archive, clock } = this.#options;
    this.#hasNewTasks = false;
    const waiting = [...(await archive.logs()).values()].filter(
      (log) => log.firstTime === undefined,
    );
    if (waiting.length > 0) await pause(clock, COPY_DELAY_MS, signal);
    for (const { taskId } of waiting) {
      if (await this.flush(taskId)) continue;
      this.#hasNewTasks = true;
      return;
    }
  }

  async #copy(taskId: TaskId): Promise<void> {
    const { archive } = this.#options;
    const { signal } = this.#stopping;
    signal.throwIfAborted();
    const log = (await archive.logs()).get(taskId);
    if (log === undefined || log.firstTime !== undefined) return;
    await this.#limiter.run(async () => {
      const file = await this.#read(taskId, signal);
      await archive.complete(await file.build(log));
    }, signal);
  }

  async #read(taskId: TaskId, signal: AbortSignal): Promise<ArchiveFileBuilder> {
    const { archive, clock, engine, logger } = this.#options;
    let best = archive.newFile();
    for (const tail of LINES_BY_ATTEMPT) {
      const file = archive.newFile();
      using limit = childController(signal);
      const timer = clock.after(COPY_LIMIT_MS, () =>
        limit.abort(new EngineUnavailableError("the engine is too slow")),
      );
      try {
        const options = { follow: false, streams: ["stdout", "stderr"], tail } as const;
        for await (const lines of engine.readLog(taskId, options, limit.signal)) {
          await file.add(lines);
          best = file;
        }
        limit.signal.throwIfAborted();
        break;
      } catch (error) {
        signal.throwIfAborted();
        if (!(error instanceof ClusterError)) throw error;
        logger.info({ taskId, reason: error.message }, "cannot copy the whole log of the task");
        // A refusal is final, such as for a log driver that cannot be read.
        if (!(error instanceof EngineUnavailableError)) break;
        // An engine that is away uses up no attempt.
        await engine.ping(signal);
      } finally {
        timer.cancel();
      }
    }
    return best;
  }
}
