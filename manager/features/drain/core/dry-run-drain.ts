/**
 * Dry run of a drain with the real orchestrator and scheduler. The replacements of ready tasks become
 * ready. A slot that is not ready now stays so, because nothing says that it would recover.
 */
import type { DrainPlanRequest } from "../../../../shared/docker-api/maintenance.js";
import { mayBeAvailable } from "../../../../shared/model/availability.js";
import type { ServiceId } from "../../../../shared/model/ids.js";
import type { Node } from "../../../../shared/model/node.js";
import type { Task } from "../../../../shared/model/task.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import { simulateReports } from "../../../orchestration/explain/core/simulate-agents.js";
import type { SimulatedState } from "../../../orchestration/explain/core/simulated-state.js";
import { planAbsences, REPORT_MS } from "../../../orchestration/orchestrator/core/absent-tasks.js";
import { actionChanges } from "../../../orchestration/orchestrator/core/action-changes.js";
import { type SlotKey, slotKey } from "../../../orchestration/orchestrator/core/slot.js";
import type { StoreView } from "../../../store/core/view.js";
import { planDrain } from "./drain-change.js";

/** Under a minimum, tasks may leave one by one, and each takes a few passes. */
const PASSES_MAX = 1_000;

/** Yields wherever the caller may pause. @returns the services that had no ready task at some time */
export function* dryRunDrain(
  simulation: SimulatedState,
  nodes: readonly Node[],
  serviceIds: readonly ServiceId[],
  { HasDeadline = false, IgnoreMinAvailable = false }: DrainPlanRequest,
): Generator<undefined, ReadonlySet<ServiceId>> {
  const { time, view } = simulation;
  const working = new Map(serviceIds.map((id) => [id, readySlots(view, id)]));
  const interrupted = new Set<ServiceId>();
  yield* simulation.loadScheduler();
  awaitReturnedTasks(simulation, serviceIds);
  for (const deadline of HasDeadline ? [{}, { Within: 0 }] : [{}]) {
    simulation.update(({ apply }) => {
      for (const node of nodes)
        apply(planDrain(node, { ...deadline, IgnoreMinAvailable }, time.atMs));
    });
    for (let pass = 0, hasChanged = true; hasChanged && pass < PASSES_MAX; pass++) {
      hasChanged = false;
      for (const [id, slots] of working) {
        const changes = [reconcile(simulation, id), simulation.allocate(), simulation.schedule()];
        if (slots.size > 0 && readySlots(view, id).size === 0) interrupted.add(id);
        if (report(simulation, id, slots) || changes.includes(true)) hasChanged = true;
        yield;
      }
    }
  }
  return interrupted;
}

export function readySlots(view: StoreView, serviceId: ServiceId): ReadonlySet<SlotKey> {
  const isServing = (task: Task): boolean =>
    mayBeAvailable(task, task.nodeId && view.node(task.nodeId));
  return new Set(view.tasksOfService(serviceId).filter(isServing).map(slotKey));
}

/** The tasks of a node that has just returned count towards a minimum only after a moment, for which the drain waits. */
function awaitReturnedTasks(simulation: SimulatedState, serviceIds: readonly ServiceId[]): void {
  const { time, view } = simulation;
  const isAwaited = (id: ServiceId): boolean =>
    planAbsences(view, id, time.atMs).wakeInMs !== undefined;
  const awaited = serviceIds.filter(isAwaited);
  if (awaited.length === 0) return;
  // The orchestrator may not have stored the time of the return yet.
  for (const id of awaited) reconcile(simulation, id);
  simulation.advance(REPORT_MS);
}

function reconcile(simulation: SimulatedState, serviceId: ServiceId): boolean {
  const { time } = simulation;
  const { actions } = simulation.plan(serviceId);
  const context = { serviceId, atMs: time.atMs, newTaskId: () => simulation.newTaskId() };
  return simulation.update(({ view, apply }) => {
    for (const action of actions) actionChanges(view, action, context).forEach(apply);
  });
}

function report(simulation: SimulatedState, id: ServiceId, working: ReadonlySet<SlotKey>): boolean {
  return simulation.update(({ view, apply }) => {
    for (const change of simulateReports(view, id, simulation.time.atMs)) {
      const task = change.kind === "observe-task" ? view.task(change.taskId) : undefined;
      if (task && (!shouldRun(task.desired) || working.has(slotKey(task)))) apply(change);
    }
  });
}
