/**
 * Status reports of agents during a dry run: every task on a ready node reaches its desired state,
 * and nodes that are not ready report nothing.
 */
import type { ServiceId } from "../../../../shared/model/ids.js";
import { isPlaced, type Task, waitsForHold } from "../../../../shared/model/task.js";
import {
  isTerminal,
  mayFollow,
  type ObservedState,
  shouldRun,
} from "../../../../shared/model/task-state.js";
import type { Change } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";
import { waitsForNetwork } from "../../orchestrator/core/node-eligibility.js";

export function simulateReports(view: StoreView, serviceId: ServiceId, atMs: number): Change[] {
  return view.tasksOfService(serviceId).flatMap((task) => simulateReport(view, task, atMs));
}

/** Other services' tasks that are shutting down release their resources. */
export function simulateShutdowns(view: StoreView, exceptId: ServiceId, atMs: number): Change[] {
  return view
    .tasks()
    .filter(({ desired, serviceId }) => !shouldRun(desired) && serviceId !== exceptId)
    .flatMap((task) => simulateReport(view, task, atMs));
}

/** Lists the tasks that run without passing their check, and of which a dry run assumes that they will. */
export function assumedReady(view: StoreView, serviceId: ServiceId): Task[] {
  return view
    .tasksOfService(serviceId)
    .filter(({ desired }) => desired === "running")
    .filter(({ status }) => status.state === "starting" || status.notReady !== undefined)
    .filter((task) => simulateReport(view, task, task.status.atMs).length > 0);
}

function simulateReport(view: StoreView, task: Task, atMs: number): Change[] {
  const node = task.nodeId === undefined ? undefined : view.node(task.nodeId);
  if (node?.status.state !== "ready" || !isPlaced(task) || waitsForHold(task)) return [];
  if (task.status.notReady?.isOverdue === true && shouldRun(task.desired)) return [];
  if (waitsForNetwork(task, node) && shouldRun(task.desired)) return [];
  const state = nextReportedState(task);
  if (state === undefined || !mayFollow(state, task.status.state)) return [];
  const { error: _, notReady: _passed, ...status } = task.status;
  return [
    { kind: "observe-task", taskId: task.id, status: { ...status, state, atMs, message: state } },
  ];
}

function nextReportedState({ desired, status }: Task): ObservedState | undefined {
  if (isTerminal(status.state)) return undefined;
  switch (desired) {
    case "ready":
      return "ready";
    case "running":
      return "running";
    case "complete":
      return status.state === "running" ? "complete" : "running";
    case "shutdown":
    case "remove":
      return "shutdown";
  }
}
