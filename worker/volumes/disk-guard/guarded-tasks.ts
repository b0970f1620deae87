/**
 * An engine that ends the tasks with `DISK_GUARD_LABEL` when a disk runs short. It kills their containers, and
 * removes them with their anonymous volumes. The tasks then fail with that cause. Other tasks pass unchanged.
 */
import { onAbort } from "../../../shared/async/signals.js";
import { ClusterError } from "../../../shared/errors/cluster-error.js";
import type { TaskTemplate } from "../../../shared/model/assignment.js";
import { type GuardedWork, guardedWorkOf, type NodeRoom } from "../../../shared/model/disk-room.js";
import type { TaskId } from "../../../shared/model/ids.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { TaskObservation } from "../../engine/core/observation.js";
import { delegateTo } from "../../engine/delegate.js";
import type { Engine } from "../../engine/engine.js";
import type { KernelFiles } from "../../protection/kernel-files.js";
import type { DiskGuard } from "./disk-guard.js";

/** The exit code after SIGKILL. */
const KILLED = 137;

type Running = Extract<TaskObservation, { kind: "running" }>;

export interface GuardedTasksOptions {
  readonly engine: Engine;
  readonly guard: Pick<DiskGuard, "untilShort">;
  readonly templateOf: (taskId: TaskId) => TaskTemplate | undefined;
  readonly kernel: Pick<KernelFiles, "cgroupsOf" | "kill">;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class GuardedTasks {
  /** The guarded engine, which callers use instead of `options.engine`. */
  readonly engine: Engine;
  readonly #options: GuardedTasksOptions;
  readonly #watches = new Map<TaskId, AbortController>();
  /** How the stopped tasks have ended, because their containers are gone. */
  readonly #stopped = new Map<TaskId, TaskObservation>();
  #lastStop: { readonly atMs: number; readonly reason: string } | undefined;

  constructor(options: GuardedTasksOptions) {
    this.#options = options;
    const { engine } = options;
    this.engine = {
      ...delegateTo(engine),
      start: async (id, signal) => await this.#follow(id, await engine.start(id, signal), signal),
      observe: async (id, signal) =>
        await this.#follow(id, await engine.observe(id, signal), signal),
      stop: async (id, stop, signal) =>
        await this.#follow(id, await engine.stop(id, stop, signal), signal),
      remove: async (id, signal) => {
        await engine.remove(id, signal);
        this.#unwatch(id);
        this.#stopped.delete(id);
      },
    };
  }

  /**
   * The last stop is recorded before the task's processes end, so a manager that has lost a command
   * can ask why.
   */
  get lastStop(): NodeRoom["LastStop"] {
    if (this.#lastStop === undefined) return undefined;
    const { atMs, reason } = this.#lastStop;
    return { AgeMs: this.#options.clock.nowMs() - atMs, Reason: reason };
  }

  /** @param signal aborts when the agent ends */
  async #follow(
    taskId: TaskId,
    observed: TaskObservation,
    signal: AbortSignal,
  ): Promise<TaskObservation> {
    const { engine, templateOf } = this.#options;
    const stopped = this.#stopped.get(taskId);
    if (stopped !== undefined) {
      if (observed.kind !== "absent") await engine.remove(taskId, signal);
      return stopped;
    }
    const work = guardedWorkOf(templateOf(taskId)?.template.ContainerSpec?.Labels);
    if (observed.kind !== "running") this.#unwatch(taskId);
    else if (work !== undefined && !this.#watches.has(taskId))
      void this.#watch(taskId, work, observed, signal);
    return observed;
  }

  #unwatch(taskId: TaskId): void {
    this.#watches.get(taskId)?.abort();
    this.#watches.delete(taskId);
  }

  async #watch(
    taskId: TaskId,
    work: GuardedWork,
    container: Running,
    signal: AbortSignal,
  ): Promise<void> {
    const { guard, logger } = this.#options;
    const watch = new AbortController();
    this.#watches.set(taskId, watch);
    const unlisten = onAbort(signal, () => this.#unwatch(taskId));
    try {
      const shortage = await guard.untilShort(work, watch.signal);
      if (shortage !== undefined && !watch.signal.aborted)
        await this.#stop(taskId, container, shortage, signal);
    } catch (error) {
      // The next inspection of the task removes its container.
      if (error instanceof ClusterError) logger.warn({ taskId, error }, "failed to stop a task");
      else if (!signal.aborted) logger.error({ taskId, error }, "failed to guard a task");
    } finally {
      unlisten();
    }
  }

  async #stop(
    taskId: TaskId,
    { containerId, pid }: Running,
    shortage: string,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, engine, kernel, logger } = this.#options;
    const reason = `stopped for lack of room: ${shortage}`;
    this.#stopped.set(taskId, { kind: "exited", containerId, exitCode: KILLED, reason });
    this.#lastStop = { atMs: clock.nowMs(), reason: shortage };
    // The process is killed directly, because a busy engine takes seconds. The cgroup confirms the
    // pid, which means another process if the engine is in another pid namespace.
    if (kernel.cgroupsOf(pid).some((cgroup) => cgroup.includes(containerId))) kernel.kill(pid);
    logger.warn(
      { taskId, reason: shortage },
      "stopped a task of Skep's own work: the disk is short",
    );
    await engine.stop(taskId, { graceMs: 0 }, signal);
  }
}
