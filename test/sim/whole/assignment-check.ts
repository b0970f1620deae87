/**
 * Checks that an agent receives only its own tasks and their templates; that it stops a task only
 * if it was assigned to, the container is unhealthy, or the node leaves; and that it starts a task
 * at most once, and only when its desired state allows it.
 */
import type { AssignmentSet } from "../../../shared/model/assignment.js";
import { compareFences, LOWEST_FENCE } from "../../../shared/model/fence.js";
import type { TaskId } from "../../../shared/model/ids.js";
import { type DesiredState, isTerminal, shouldRun } from "../../../shared/model/task-state.js";
import type { ManagerMessage } from "../../../shared/rpc/dispatcher-messages.js";
import type { SimWorker } from "../cluster/sim-worker.js";
import type { EngineOperation } from "../simulated-engine.js";
import type { CheckContext } from "./check-context.js";

/** The assignments that an agent has received. */
class Received {
  readonly wanted = new Map<TaskId, DesiredState>();
  /** Permanent: a task that had to stop once must never run again. */
  readonly toStop = new Set<TaskId>();
  isToLeave = false;
  hasHeardAll = false;
}

export class AssignmentCheck {
  readonly #context: CheckContext;
  readonly #received = new Map<SimWorker, Received>();
  readonly #started = new Set<TaskId>();

  /** Subscribes to the network and the engines. */
  static attach(context: CheckContext): void {
    new AssignmentCheck(context).#subscribe();
  }

  private constructor(context: CheckContext) {
    this.#context = context;
  }

  #subscribe(): void {
    const { cluster } = this.#context;
    for (const worker of cluster.workers) {
      this.#received.set(worker, new Received());
      worker.engine.onOperation = (act) => this.#checkAct(worker, act);
      worker.engine.onStarted = (taskId) => this.#checkStart(worker, taskId);
    }
    cluster.network.onManagerMessage = (name, message) => {
      const worker = cluster.workers.find((each) => each.name === name);
      if (worker !== undefined) this.#onMessage(worker, message);
    };
  }

  #onMessage(worker: SimWorker, message: ManagerMessage): void {
    const received = this.#received.get(worker)!;
    const known = worker.disk.assignments?.fence ?? LOWEST_FENCE;
    if (message.kind === "removed" && compareFences(message.fence, known) >= 0)
      received.isToLeave = true;
    if (message.kind !== "assignments") return;
    this.#checkScope(worker, message.set);
    if (compareFences(message.set.fence, known) < 0) return;
    this.#recordAssignments(worker, received, message.set);
  }

  #recordAssignments(worker: SimWorker, received: Received, set: AssignmentSet): void {
    if (set.kind === "complete") {
      const listed = new Set(set.tasks.map(({ id }) => id));
      for (const taskId of [...received.wanted.keys(), ...worker.engine.present()]) {
        if (!listed.has(taskId)) received.toStop.add(taskId);
      }
      received.hasHeardAll = true;
    }
    for (const { id, desired } of set.tasks) {
      received.wanted.set(id, desired);
      if (!shouldRun(desired)) received.toStop.add(id);
    }
    for (const taskId of set.removed) received.toStop.add(taskId);
  }

  #checkScope({ name, nodeId }: SimWorker, { tasks, templates }: AssignmentSet): void {
    const other = tasks.find((task) => task.nodeId !== nodeId);
    if (other !== undefined) {
      const detail = `${name} receives ${other.id}, which is on ${other.nodeId ?? "none"}`;
      this.#context.reportViolation("a worker receives only its own tasks", detail);
    }
    for (const { serviceId, revision } of templates) {
      const uses = tasks.some((task) => task.serviceId === serviceId && task.revision === revision);
      if (uses) continue;
      const detail = `${name} receives revision ${revision} of ${serviceId}, and has no task of it`;
      this.#context.reportViolation("a worker receives only its own tasks' templates", detail);
    }
  }

  #checkAct(worker: SimWorker, { kind, taskId }: EngineOperation): void {
    if (kind === "prepare" || kind === "start") return;
    const received = this.#received.get(worker)!;
    if (received.isToLeave || received.toStop.has(taskId)) return;
    const truth = worker.engine.actualState(taskId);
    const isIll = worker.engine.hasBecomeUnhealthy(taskId);
    const task = this.#context.tasks.get(taskId)?.task;
    const hasEnded = task !== undefined && isTerminal(task.status.state);
    if (isIll || hasEnded || truth.kind === "absent") return;
    // A task that was never assigned was left over in the engine.
    if (received.hasHeardAll && !received.wanted.has(taskId)) return;
    this.#context.reportViolation(
      "a task is stopped only if requested",
      `${worker.name}: ${kind} ${taskId}`,
    );
  }

  #checkStart(worker: SimWorker, taskId: TaskId): void {
    const received = this.#received.get(worker)!;
    if (this.#started.has(taskId)) {
      this.#context.reportViolation(
        "a task is started once",
        `${worker.name} starts ${taskId} again`,
      );
    }
    this.#started.add(taskId);
    const wanted = received.wanted.get(taskId);
    if (wanted !== undefined && wanted !== "ready") return;
    const detail = `${worker.name} starts ${taskId}, which is ${wanted ?? "not its own"}`;
    this.#context.reportViolation("a task starts only when assigned to run", detail);
  }
}
