/**
 * Dry run of a service: executes the plans of the orchestrator, updater, allocator and scheduler on
 * a copy of the state, with agents that do what they are assigned and a clock that jumps to the
 * next timer. Each pass runs every component once, in the order in which store events reach them.
 */
import { DAY_MS } from "../../../../shared/core/time.js";
import { hasTimedCanaries } from "../../../../shared/model/canary.js";
import type { ServiceId } from "../../../../shared/model/ids.js";
import { isUpdatePaused } from "../../../../shared/model/service.js";
import { isReady, type Task } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import type { StoreView } from "../../../store/core/view.js";
import type { Action } from "../../orchestrator/core/action.js";
import { actionChanges } from "../../orchestrator/core/action-changes.js";
import type { LeaderObservations } from "../../orchestrator/core/leader-observations.js";
import { ServiceContext } from "../../orchestrator/core/service-context.js";
import type { Succession } from "../../orchestrator/core/updater/successor-room.js";
import { PlanRecorder } from "./plan-recorder.js";
import type { Outlook, PlannedStep } from "./planned-steps.js";
import { assumedReady, simulateReports, simulateShutdowns } from "./simulate-agents.js";
import type { SimulatedState } from "./simulated-state.js";

export interface DryRunResult {
  readonly steps: readonly PlannedStep[];
  readonly outlook: Outlook;
  /** The tasks that have started and are not ready. The steps follow only if they become ready. */
  readonly awaited?: readonly Task[];
  /** Set if the update fails because this successor gets no node, or cannot get its volumes. */
  readonly blocked?: Succession;
}

/**
 * Limits the tasks that all passes read together, because a dry run may block the leader's event
 * loop: 15,000 reads take about 40 ms. Each step of a stop-first update needs three passes. A
 * longer plan is truncated.
 */
const TASK_READS_MAX = 22_500;
/** Minimum cost of a pass. */
const TASK_READS_PER_PASS = 20;
/** Upper bound on the length of the answer. */
const STEPS_MAX = 500;
/** A plan further ahead is unlikely to hold. */
const HORIZON_MS = 7 * DAY_MS;

/** Modifies `simulation`. */
export function dryRun(
  simulation: SimulatedState,
  serviceId: ServiceId,
  observations: LeaderObservations,
): DryRunResult {
  const recorder = new PlanRecorder(simulation.view.tasksOfService(serviceId));
  let timers = observations.timersOf(serviceId);
  let taskReads = 0;
  let blocked: Succession | undefined;
  const awaited = assumedReady(simulation.view, serviceId);
  const result = (outlook: Outlook): DryRunResult => ({
    steps: recorder.steps,
    outlook,
    ...(awaited.length > 0 && { awaited }),
    ...(blocked && { blocked }),
  });
  simulation.update(({ view, apply }) => {
    simulateShutdowns(view, serviceId, simulation.time.atMs).forEach(apply);
  });
  for (;;) {
    taskReads += TASK_READS_PER_PASS + simulation.view.tasksOfService(serviceId).length;
    if (taskReads > TASK_READS_MAX || recorder.stepCount >= STEPS_MAX) return result("more");
    const ready = observations.readyTimesAt(simulation.time.nowMs);
    const plan = simulation.plan(serviceId, timers, ready);
    timers = plan.timers;
    blocked ??= plan.blocked;
    const executed = executeActions(simulation, serviceId, plan.actions, recorder);
    const allocated = simulation.allocate();
    const placed = simulation.schedule();
    recorder.recordPlacements(simulation.view);
    const reported = simulation.update(({ view, apply }) => {
      simulateReports(view, serviceId, simulation.time.atMs).forEach(apply);
    });
    if (reported) recorder.recordAgentReports();
    if (executed || allocated || placed || reported) continue;
    const { held = [], wakeInMs } = plan;
    if (wakeInMs === undefined)
      return result(held.length > 0 ? "waiting" : outlookOf(simulation.view, serviceId));
    if (simulation.elapsedMs + wakeInMs > HORIZON_MS) return result("more");
    simulation.advance(wakeInMs);
  }
}

function executeActions(
  simulation: SimulatedState,
  serviceId: ServiceId,
  actions: readonly Action[],
  recorder: PlanRecorder,
): boolean {
  const service = simulation.view.service(serviceId);
  if (service === undefined) return false;
  const { time } = simulation;
  recorder.beginStep(simulation.elapsedMs);
  const context = new ServiceContext(simulation.view, service, time, new Map());
  return simulation.update(({ view, apply }) => {
    for (const action of actions) {
      const newTaskId = simulation.newTaskId();
      const changes = actionChanges(view, action, {
        serviceId,
        atMs: time.atMs,
        newTaskId: () => newTaskId,
      });
      if (changes.length === 0) continue;
      recorder.record(action, newTaskId, context);
      changes.forEach(apply);
    }
  });
}

function outlookOf(view: StoreView, serviceId: ServiceId): Outlook {
  const service = view.service(serviceId);
  if (isUpdatePaused(service?.update)) return "waiting";
  if (service?.update?.canaryFrom !== undefined)
    return hasTimedCanaries(service.frame) ? "more" : "waiting";
  const isUnfinished = (task: Task): boolean =>
    shouldRun(task.desired) && !isReady(task) && !isTerminal(task.status.state);
  return view.tasksOfService(serviceId).some(isUnfinished) ? "waiting" : "rest";
}
