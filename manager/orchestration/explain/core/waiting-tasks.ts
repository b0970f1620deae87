/** Blocked tasks of a service, grouped by the reason. */
import type { NodeId, ServiceId } from "../../../../shared/model/ids.js";
import { nodeHostname } from "../../../../shared/model/node.js";
import { isPlaced, type Task } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import { explainPlacement, type PlacementExplanation } from "./explain-placement.js";
import type { SimulatedState } from "./simulated-state.js";
import { taskName } from "./task-name.js";

export interface WaitingTasks {
  readonly names: readonly string[];
  readonly reason: string;
  /** Set for tasks that are waiting for a node. */
  readonly placement?: PlacementExplanation;
}

export function waitingTasks(
  simulation: SimulatedState,
  serviceId: ServiceId,
): readonly WaitingTasks[] {
  const { view } = simulation;
  const groups = new Map<
    string,
    { readonly first: Task; readonly reason: string; readonly names: string[] }
  >();
  for (const task of view.tasksOfService(serviceId)) {
    const reason = waitingReason(simulation, task);
    if (reason === undefined) continue;
    const key = `${task.revision}\n${reason}`;
    const group = groups.get(key);
    if (group === undefined)
      groups.set(key, { first: task, reason, names: [taskName(view, task)] });
    else group.names.push(taskName(view, task));
  }
  return [...groups.values()].map(({ first, names, reason }) => ({
    names,
    reason,
    ...explainTaskPlacement(simulation, first),
  }));
}

function waitingReason({ view }: SimulatedState, task: Task): string | undefined {
  const { state, error } = task.status;
  if (!shouldRun(task.desired) || isTerminal(state) || state === "running") return undefined;
  if (!isPlaced(task)) return error ?? task.status.message;
  const node = task.nodeId === undefined ? undefined : view.node(task.nodeId);
  if (node === undefined || node.status.state === "ready") return undefined;
  return `${nodeHostname(node)} is ${node.status.state}`;
}

export function explainTaskPlacement(
  simulation: SimulatedState,
  task: Task,
): { readonly placement?: PlacementExplanation } {
  if (task.status.state !== "pending") return {};
  const { view } = simulation;
  const facts = simulation.placementFacts(task.serviceId, task.revision);
  if (facts === undefined) return {};
  const boundTo: NodeId | undefined = task.nodeId;
  return { placement: explainPlacement(view, task.serviceId, facts, boundTo) };
}
