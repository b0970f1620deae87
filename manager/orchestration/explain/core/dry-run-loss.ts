/**
 * Dry run of the loss of nodes: the orchestrator, the allocator and the scheduler replace their tasks
 * on a copy of the state, in the order of `TaskLoops.replaceTasksOf`. No time passes, and no task
 * ends by itself.
 */
import type { ServiceId } from "../../../../shared/model/ids.js";
import type { Node } from "../../../../shared/model/node.js";
import type { Service } from "../../../../shared/model/service.js";
import { isHeldBack, type Task } from "../../../../shared/model/task.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import { actionChanges } from "../../orchestrator/core/action-changes.js";
import type { SimulatedState } from "./simulated-state.js";

/** Replacements need one pass, and one more for each service that waits for a shared volume. */
const PASSES_MAX = 8;

export function markDown(simulation: SimulatedState, nodes: readonly Node[]): void {
  simulation.update(({ apply }) => {
    for (const { id: nodeId, status } of nodes)
      apply({ kind: "observe-node", nodeId, status: { ...status, state: "down" } });
  });
}

/** Yields wherever the caller may pause. */
export function* replaceLostTasks(
  simulation: SimulatedState,
  services: readonly Service[],
): Generator<undefined, void> {
  if (services.length === 0) return;
  yield* simulation.loadScheduler();
  // Tasks that have waited before get their reasons first, so that they do not change the order.
  simulation.schedule();
  let changing = services.map(({ id }) => id);
  for (let pass = 0; pass < PASSES_MAX && changing.length > 0; pass++) {
    const waiting: ServiceId[] = [];
    for (const serviceId of changing) {
      if (reconcile(simulation, serviceId) === "waits") waiting.push(serviceId);
      simulation.allocate();
      simulation.schedule();
      yield;
    }
    changing = waiting;
  }
  // A reason that was found early does not count the tasks that were placed after it.
  simulation.advance(1);
  simulation.schedule();
}

function reconcile(simulation: SimulatedState, serviceId: ServiceId): "done" | "waits" {
  const { time } = simulation;
  const { actions } = simulation.plan(serviceId);
  const context = { serviceId, atMs: time.atMs, newTaskId: () => simulation.newTaskId() };
  simulation.update(({ view, apply }) => {
    for (const action of actions) actionChanges(view, action, context).forEach(apply);
  });
  const isHeld = (task: Task): boolean => shouldRun(task.desired) && isHeldBack(task);
  return simulation.view.tasksOfService(serviceId).some(isHeld) ? "waits" : "done";
}
