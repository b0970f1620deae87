/**
 * Records the orchestrator's actions during a dry run as steps for the user: the replacement of a
 * task is one entry, not a stop, a creation, a placement and a start.
 */
import type { TaskId } from "../../../../shared/model/ids.js";
import { isPlaced, type Task } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import type { StoreView } from "../../../store/core/view.js";
import type { Action } from "../../orchestrator/core/action.js";
import { isOnDownNode } from "../../orchestrator/core/node-eligibility.js";
import type { ServiceContext } from "../../orchestrator/core/service-context.js";
import { slotKey } from "../../orchestrator/core/slot.js";
import { actionReason } from "./action-reason.js";
import type { PlannedAction, PlannedStep } from "./planned-steps.js";

interface Step {
  readonly afterMs: number;
  readonly awaits: PlannedStep["awaits"];
  readonly actions: PlannedAction[];
}

export class PlanRecorder {
  readonly #steps: Step[] = [];
  #current: Step;
  #awaits: PlannedStep["awaits"] = "nothing";
  /** Tasks without a node, with a callback that records the placement. */
  readonly #unplaced = new Map<TaskId, (toNode: Task) => void>();
  /** Tasks created during the dry run, with the time of their step. */
  readonly #createdAtMs = new Map<TaskId, number>();
  /** Tasks that are replaced start-first: the replacement entry covers their stop. */
  readonly #replaced = new Map<
    TaskId,
    { readonly newTaskId: TaskId; readonly stopsFirst: () => void }
  >();

  /** @param tasks of the service, at the start of the dry run */
  constructor(tasks: readonly Task[]) {
    this.#current = { afterMs: 0, awaits: "nothing", actions: [] };
    for (const task of tasks.filter(waitsForNode)) {
      this.#unplaced.set(task.id, ({ id: taskId, revision, nodeId: toNodeId }) => {
        const slot = slotKey(task);
        const reason = "a node is available";
        this.#add({ kind: "place", slot, taskId, revision, ...(toNodeId && { toNodeId }), reason });
      });
    }
  }

  get steps(): readonly PlannedStep[] {
    return this.#steps;
  }

  /** The next step depends on status reports of agents. */
  recordAgentReports(): void {
    this.#awaits = "hosts";
  }

  /** Starts the step for the actions that are executed now. */
  beginStep(afterMs: number): void {
    this.#current = { afterMs, awaits: this.#awaits, actions: [] };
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
        const old = context.view.task(action.taskId);
        if (old !== undefined) this.#recordReplacement(old, action, newTaskId, reason);
        return;
      }
      case "start-task": {
        const task = context.view.task(action.taskId);
        // Only its desired state changes, until the node returns.
        if (task !== undefined && isOnDownNode(context.view, task)) return;
        if (this.#createdAtMs.get(action.taskId) === this.#current.afterMs) return;
        this.#recordTaskChange(task, "start", reason);
        return;
      }
      case "stop-task":
      case "remove-task": {
        const replaced = this.#replaced.get(action.taskId);
        if (replaced === undefined)
          this.#recordTaskChange(context.view.task(action.taskId), "stop", reason);
        else if (this.#unplaced.has(replaced.newTaskId)) replaced.stopsFirst();
        return;
      }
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
    { order, successor: { slot, revision } }: Extract<Action, { kind: "replace-task" }>,
    newTaskId: TaskId,
    reason: string,
  ): void {
    const creation = { slot, taskId: old.id, newTaskId, revision, reason };
    if (isTerminal(old.status.state)) {
      this.#addCreation({ kind: "create", ...creation }, newTaskId);
      return;
    }
    const from = isPlaced(old) && old.nodeId !== undefined ? { fromNodeId: old.nodeId } : {};
    const amend = this.#addCreation({ kind: "replace", ...creation, order, ...from }, newTaskId);
    const stopsFirst = (): void =>
      amend({ order: "stop-first", reason: `${reason}; no room to start first` });
    if (order === "start-first") this.#replaced.set(old.id, { newTaskId, stopsFirst });
  }

  #recordTaskChange(task: Task | undefined, kind: "start" | "stop", reason: string): void {
    if (task === undefined || isTerminal(task.status.state)) return;
    const { id: taskId, revision } = task;
    const at = isPlaced(task) && task.nodeId !== undefined ? { fromNodeId: task.nodeId } : {};
    this.#add({ kind, slot: slotKey(task), taskId, revision, ...at, reason });
  }

  /** @returns a function that amends the entry */
  #addCreation(action: PlannedAction, newTaskId: TaskId): (change: Partial<PlannedAction>) => void {
    this.#createdAtMs.set(newTaskId, this.#current.afterMs);
    const { actions } = this.#current;
    const index = actions.length;
    this.#add(action);
    const amend = (change: Partial<PlannedAction>): void => {
      actions[index] = { ...(actions[index] ?? action), ...change };
    };
    this.#unplaced.set(newTaskId, ({ nodeId }) => {
      if (nodeId !== undefined) amend({ toNodeId: nodeId });
    });
    return amend;
  }

  #add(action: PlannedAction): void {
    if (this.#current.actions.length === 0) this.#steps.push(this.#current);
    this.#current.actions.push(action);
  }
}

function waitsForNode(task: Task): boolean {
  return shouldRun(task.desired) && !isPlaced(task) && !isTerminal(task.status.state);
}
