/**
 * Compares the store with the containers: a task that should stop is gone soon after its host is
 * reachable; a stop-first replacement starts only after the old task has ended; a task is `running`
 * only once it is healthy, and unhealthy containers are stopped.
 */
import type { StoreEvent } from "../../../manager/store/core/change.js";
import type { TaskId } from "../../../shared/model/ids.js";
import type { Task } from "../../../shared/model/task.js";
import { shouldRun } from "../../../shared/model/task-state.js";
import type { SimulatedEngine } from "../simulated-engine.js";
import { type Check, type CheckContext, slotName } from "./check-context.js";
import { isServing } from "./network-state-check.js";

/** Beyond the time that the task may take to stop. */
const STOPPED_WITHIN_MS = 10_000;
/** Time from the failed check until it is in the store, so that DNS is updated within a second. */
const UNHEALTHY_REPORTED_MS = 500;
/** Time from the failed check until the container is stopped, beyond its grace period. */
const UNHEALTHY_STOPPED_MS = 3_000;
const NS_PER_MS = 1e6;
/** Age of the state that a committed plan may be based on. */
const DECIDED_MS = 60;
/** Time after its predecessor's grace period at which a successor starts in any case. */
const STOP_TIMEOUT_MS = 60_000;

export class ContainerCheck implements Check {
  readonly #context: CheckContext;
  /** The task that it replaced stop-first. */
  readonly #predecessors = new Map<TaskId, Task>();
  readonly #wasHealthy = new Set<TaskId>();
  readonly #graceMs = new Map<TaskId, number>();
  readonly #unhealthySinceMs = new Map<TaskId, number>();

  constructor(context: CheckContext) {
    this.#context = context;
    for (const { engine } of context.workers) {
      const { onStarted } = engine;
      engine.onStarted = (taskId) => {
        onStarted(taskId);
        this.#checkStart(taskId);
      };
      engine.onHealthy = (taskId) => this.#wasHealthy.add(taskId);
    }
  }

  committed(events: readonly StoreEvent[]): void {
    const stopped = new Map<string, Task>();
    for (const event of events) {
      if (event.type !== "task") continue;
      const { before, after } = event;
      if (before !== undefined && after !== undefined) {
        if (shouldRun(before.desired) && after.desired === "shutdown") {
          stopped.set(slotName(after), after);
        }
        if (before.status.state !== "running" && after.status.state === "running") {
          this.#checkRunning(after);
        }
      }
    }
    for (const event of events) {
      if (event.type !== "task" || event.before !== undefined || !event.after) continue;
      const { after: made } = event;
      this.#recordGrace(made);
      const old = made.replaces
        ? this.#context.view.task(made.replaces)
        : stopped.get(slotName(made));
      if (old !== undefined) this.#predecessors.set(made.id, old);
    }
  }

  #recordGrace({ id, serviceId, revision }: Task): void {
    const template = this.#context.view.revision(serviceId, revision)?.template;
    this.#graceMs.set(id, (template?.ContainerSpec?.StopGracePeriod ?? 0) / NS_PER_MS);
  }

  #checkRunning({ id }: Task): void {
    if (this.#wasHealthy.has(id)) return;
    this.#context.reportViolation("a task runs once its container is healthy", `${id} never was`);
  }

  #checkStart(taskId: TaskId): void {
    const old = this.#predecessors.get(taskId);
    const made = this.#context.tasks.get(taskId);
    if (old === undefined || made === undefined || !this.#context.runs(old)) return;
    const { nodeId } = old;
    if (nodeId === undefined || !this.#context.isReachable(nodeId)) return;
    const { nowMs, tasks } = this.#context;
    const sinceMs = nowMs - (tasks.get(old.id)?.stopRequestedMs ?? nowMs);
    // A start does not wait for tasks on a host that was lost, even briefly.
    if (this.#context.nodeUnchangedForMs(nodeId) <= sinceMs + DECIDED_MS) return;
    if (sinceMs > STOP_TIMEOUT_MS + (this.#graceMs.get(old.id) ?? 0)) return;
    const detail = `${taskId} starts at ${slotName(made.task)}, and ${old.id} runs on ${nodeId}`;
    this.#context.reportViolation("stop-first, a slot does not run twice", detail);
  }

  tick(): void {
    for (const { nodeId, name, engine } of this.#context.workers) {
      const soundMs = this.#context.healthyForMs(nodeId);
      this.#checkUnhealthy(name, engine, soundMs);
      if (soundMs < STOPPED_WITHIN_MS) continue;
      for (const taskId of engine.present()) {
        if (engine.actualState(taskId).kind !== "running") continue;
        const { stopRequestedMs } = this.#context.tasks.get(taskId) ?? { stopRequestedMs: 0 };
        if (stopRequestedMs === undefined) continue;
        const forMs = Math.min(soundMs, this.#context.nowMs - stopRequestedMs);
        const limitMs = STOPPED_WITHIN_MS + (this.#graceMs.get(taskId) ?? 0);
        if (forMs < limitMs) continue;
        const detail = `${name} still runs ${taskId}, unwanted for ${forMs} ms`;
        this.#context.reportViolation("what is not wanted is gone in time", detail);
      }
    }
  }

  #checkUnhealthy(name: string, engine: SimulatedEngine, soundMs: number): void {
    const { nowMs } = this.#context;
    for (const taskId of engine.present()) {
      const truth = engine.actualState(taskId);
      if (truth.kind !== "running" || truth.health !== "unhealthy") continue;
      const sinceMs = this.#unhealthySinceMs.get(taskId) ?? nowMs;
      this.#unhealthySinceMs.set(taskId, sinceMs);
      const forMs = Math.min(soundMs, nowMs - sinceMs);
      const task = this.#context.tasks.get(taskId)?.task;
      if (forMs >= UNHEALTHY_REPORTED_MS && isServing(task)) {
        const detail = `${taskId} on ${name} has been unhealthy for ${forMs} ms, and is reported healthy`;
        this.#context.reportViolation("unhealthy containers are reported at once", detail);
      }
      if (forMs < UNHEALTHY_STOPPED_MS + (this.#graceMs.get(taskId) ?? 0)) continue;
      const detail = `${name} runs ${taskId}, unhealthy for ${forMs} ms`;
      this.#context.reportViolation("unhealthy containers are stopped", detail);
    }
  }
}
