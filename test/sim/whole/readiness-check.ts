/**
 * Compares the readiness in the store with that of the containers: a task serves only once it has passed
 * its check and soon stops serving when it fails it. It returns as soon.
 */
import type { TaskId } from "../../../shared/model/ids.js";
import type { Task } from "../../../shared/model/task.js";
import type { SimulatedEngine } from "../simulated-engine.js";
import type { Check, CheckContext } from "./check-context.js";
import { isProbed } from "./images.js";
import { isServing } from "./network-state-check.js";

/** The interval of the checks, and a second for the report. */
const REPORTED_MS = 2_000;

export class ReadinessCheck implements Check {
  readonly #context: CheckContext;
  readonly #lastUnreadyMs = new Map<TaskId, number>();

  constructor(context: CheckContext) {
    this.#context = context;
  }

  tick(): void {
    const { view, workers } = this.#context;
    for (const { engine, nodeId } of workers)
      for (const task of view.tasksOfNode(nodeId)) {
        if (task.desired !== "running" || engine.actualState(task.id).kind !== "running") continue;
        if (!isProbed(view.revision(task.serviceId, task.revision)?.template.ContainerSpec?.Image))
          continue;
        const violated = this.#violation(task, engine, this.#context.healthyForMs(nodeId));
        if (violated !== undefined)
          this.#context.reportViolation(violated, `${task.id} on ${nodeId}`);
      }
  }

  #violation(task: Task, engine: SimulatedEngine, soundMs: number): string | undefined {
    const { nowMs } = this.#context;
    const unreadyMs = engine.unreadyForMs(task.id);
    if (unreadyMs !== undefined) this.#lastUnreadyMs.set(task.id, nowMs);
    if (isServing(task) && !engine.everReady.has(task.id)) return "a task serves once it is ready";
    if (soundMs < REPORTED_MS) return undefined;
    if (isServing(task) && (unreadyMs ?? 0) > REPORTED_MS) return "only ready tasks serve";
    const readyMs = nowMs - (this.#lastUnreadyMs.get(task.id) ?? nowMs);
    return task.status.notReady && readyMs > REPORTED_MS ? "a ready task serves again" : undefined;
  }
}
