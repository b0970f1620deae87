/**
 * Records the orchestrator's actions during a dry run as steps for the user: the replacement of a
 * task is one entry, not a stop, a creation, a placement and a start.
 */
import type { TaskId } from "../../../../shared/model/ids.js";
import { isPlaced, type Task } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import type { StoreView } from "../../../store/core/view.js";
import type { Action } from "../../orchestrator/core/action.js";
import { isLostWithNode } from "../../orchestrator/core/node-eligibility.js";
import type { ServiceContext } from "../../orchestrator/core/service-context.js";
import { slotKey } from "../../orchestrator/core/slot.js";
import { actionReason } from "./action-reason.js";
import type { PlannedAction, PlannedStep } from "./planned-steps.js";

interface Step {
  readonly afterMs: number;
  readonly awaits: PlannedStep["awaits"];
  readonly entries: Entry[];
}

/** Later actions may amend an entry, or withdraw it. */
interface Entry {
  action: PlannedAction | undefined;
}

const NO_ROOM = "no room to start first";

export class PlanRecorder {
  readonly #steps: Step[] = [];
  #current: Step;
  #awaits: PlannedStep["awaits"] = "nothing";
  /** Tasks without a node, with a callback that records the placement. */
  readonly #unplaced = new Map<TaskId, (toNode: Task) => void>();
  /** Tasks created during the dry run, with the time of their step. */
  readonly #createdAtMs = new Map<TaskId, number>();
  /** The entry of each task that the dry run has created. */
  readonly #entries = new Map<TaskId, Entry>();
  /** The successors of tasks that stop later: the entry of the replacement covers that stop. */
  readonly #successors = new Map<TaskId, TaskId>();

  /** @param tasks the service's tasks at the start of the dry run */
  constructor(tasks: readonly Task[]) {
    this.#current = { afterMs: 0, awaits: "nothing", entries: [] };
    for (const task of tasks.filter(waitsForNode)) {
      this.#unplaced.set(task.id, ({ id: taskId, revision, nodeId: toNodeId }) => {
        const slot = slotKey(task);
        const reason = "a node is available";
        this.#add({ kind: "place", slot, taskId, revision, ...(toNodeId && { toNodeId }), reason });
      });
    }
  }

  get steps(): readonly PlannedStep[] {
    return this.#steps
      .map(({ entries, ...step }) => ({
        ...step,
        actions: entries.map(({ action }) => action).filter((action) => action !== undefined),
      }))
      .filter(({ actions }) => actions.length > 0);
  }

  get stepCount(): number {
    return this.#steps.length;
  }

  /** The next step depends on status reports of agents. */
  recordAgentReports(): void {
    this.#awaits = "hosts";
  }

  /** Starts the step for the actions that are executed now. */
  beginStep(afterMs: number): void {
    this.#current = { afterMs, awaits: this.#awaits, entries: [] };
  }

  /** Call before the action is executed. */
  record(action: Action, newTaskId: TaskId, context: ServiceContext): void {
    const reason = actionReason(action, context);
    switch (action.kind) {
      case "create-task": {
        const { slot, revision } = action.task;
        this.#addCreation({ kind: "create", slot, newTaskId, revision, reason }, newTaskId);
        return;
      }
      case "replace-task": {
        const old = context.view.task(action.successor.replaces ?? action.taskId);
        if (old === undefined) return;
        const isFallback = old.id !== action.taskId && this.#unplaced.has(action.taskId);
        if (isFallback) this.#withdraw(action.taskId);
        this.#recordReplacement(
          old,
          action,
          newTaskId,
          isFallback ? `${reason}; ${NO_ROOM}` : reason,
        );
        return;
      }
      case "start-task": {
        const task = context.view.task(action.taskId);
        // Only its desired state changes, until the node returns.
        if (task !== undefined && isLostWithNode(context.view, task)) return;
        if (this.#createdAtMs.get(action.taskId) === this.#current.afterMs) return;
        this.#recordTaskChange(task, "start", reason);
        return;
      }
      case "stop-task":
      case "remove-task":
        this.#recordStop(action.taskId, reason, context.view);
        return;
      case "observe-update":
      case "roll-back":
        this.#add({ kind: "update", reason });
        return;
      case "observe-rebalance":
        this.#add({ kind: "rebalance", reason });
        return;
      case "observe-schedule":
      case "fail-one-off":
      case "remove-one-off":
      case "observe-absences":
      case "observe-runs-once":
      case "hand-over":
      case "forget-task":
        return;
    }
  }

  /** Records the nodes of tasks that were placed since the last call. */
  recordPlacements(view: StoreView): void {
    for (const [taskId, recordPlacement] of this.#unplaced) {
      const task = view.task(taskId);
      if (task !== undefined && shouldRun(task.desired) && !isPlaced(task)) continue;
      this.#unplaced.delete(taskId);
      if (task !== undefined && isPlaced(task)) recordPlacement(task);
    }
  }

  #recordReplacement(
    old: Task,
    { order, successor: { replaces, revision, slot } }: Extract<Action, { kind: "replace-task" }>,
    newTaskId: TaskId,
    reason: string,
  ): void {
    const creation = { slot, taskId: old.id, newTaskId, revision, reason };
    if (isTerminal(old.status.state)) {
      this.#addCreation({ kind: "create", ...creation }, newTaskId);
      return;
    }
    const from = isPlaced(old) && old.nodeId !== undefined ? { fromNodeId: old.nodeId } : {};
    this.#addCreation({ kind: "replace", ...creation, order, ...from }, newTaskId);
    if (order === "start-first" || replaces !== undefined) this.#successors.set(old.id, newTaskId);
  }

  #recordStop(taskId: TaskId, reason: string, view: StoreView): void {
    const successorId = this.#successors.get(taskId);
    const entry = successorId && this.#entries.get(successorId);
    if (successorId !== undefined && entry?.action !== undefined) {
      const { action } = entry;
      if (action.order === "start-first" && this.#unplaced.has(successorId))
        entry.action = { ...action, order: "stop-first", reason: `${action.reason}; ${NO_ROOM}` };
      return;
    }
    const replacedId = this.#entries.get(taskId)?.action?.taskId;
    const isWithdrawn = replacedId !== undefined && view.task(replacedId)?.desired === "running";
    if (isWithdrawn) this.#withdraw(taskId);
    else this.#recordTaskChange(view.task(taskId), "stop", reason);
  }

  /** A successor that is given up while its old task serves changes nothing for the user. */
  #withdraw(taskId: TaskId): void {
    const entry = this.#entries.get(taskId);
    if (entry !== undefined) entry.action = undefined;
  }

  #recordTaskChange(task: Task | undefined, kind: "start" | "stop", reason: string): void {
    if (task === undefined || isTerminal(task.status.state)) return;
    const { id: taskId, revision } = task;
    const at = isPlaced(task) && task.nodeId !== undefined ? { fromNodeId: task.nodeId } : {};
    this.#add({ kind, slot: slotKey(task), taskId, revision, ...at, reason });
  }

  #addCreation(action: PlannedAction, newTaskId: TaskId): void {
    this.#createdAtMs.set(newTaskId, this.#current.afterMs);
    const entry = this.#add(action);
    this.#entries.set(newTaskId, entry);
    this.#unplaced.set(newTaskId, ({ nodeId: toNodeId }) => {
      if (toNodeId !== undefined) entry.action &&= { ...entry.action, toNodeId };
    });
  }

  #add(action: PlannedAction): Entry {
    if (this.#current.entries.length === 0) this.#steps.push(this.#current);
    const entry = { action };
    this.#current.entries.push(entry);
    return entry;
  }
}

function waitsForNode(task: Task): boolean {
  return shouldRun(task.desired) && !isPlaced(task) && !isTerminal(task.status.state);
}
