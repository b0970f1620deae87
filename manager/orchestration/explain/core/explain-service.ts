/**
 * Explains the state of a service: its tasks, the conditions that affect all of them, and the next
 * steps that the orchestrator and the scheduler will take.
 */
import type { CanaryStatus } from "../../../../shared/docker-api/plan-and-explain.js";
import type { ServiceId } from "../../../../shared/model/ids.js";
import type { Service } from "../../../../shared/model/service.js";
import { isReady, type Task } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import type { State } from "../../../store/core/state.js";
import type { LeaderObservations } from "../../orchestrator/core/leader-observations.js";
import { isLostWithNode } from "../../orchestrator/core/node-eligibility.js";
import type { OrchestrationFeature } from "../../orchestrator/core/orchestration-feature.js";
import { type PlanTime, ServiceContext } from "../../orchestrator/core/service-context.js";
import { groupBySlot } from "../../orchestrator/core/slot.js";
import { dryRun, type DryRunResult } from "./dry-run.js";
import { explainCanaries } from "./explain-canaries.js";
import { lastFailure } from "./last-failure.js";
import { serviceConditions } from "./service-conditions.js";
import { SimulatedState } from "./simulated-state.js";
import { summarizeTask } from "./summarize-task.js";
import { type WaitingTasks, waitingTasks } from "./waiting-tasks.js";

export interface ServiceExplanation {
  readonly service: Service;
  readonly modeDescription: string;
  readonly running: number;
  /** Tasks that should run and tasks that have not ended yet, ordered by slot. */
  readonly tasks: readonly { readonly task: Task; readonly standing: string }[];
  readonly conditions: readonly string[];
  /** The tasks that wait at the time of the request, not after the dry run. */
  readonly waiting: readonly WaitingTasks[];
  readonly failure: Task | undefined;
  readonly canaries: CanaryStatus | undefined;
  readonly dryRun: DryRunResult;
}

export interface ExplainContext {
  /** Returns a fresh copy of the committed state: the dry run writes to it. */
  readonly copyState: () => State;
  readonly time: PlanTime;
  readonly features: readonly OrchestrationFeature[];
  readonly observations: LeaderObservations;
}

export function explainService(
  explainContext: ExplainContext,
  service: Service,
): ServiceExplanation {
  const { time, features, observations } = explainContext;
  const simulation = new SimulatedState(explainContext.copyState(), time, features);
  const context = contextFor(simulation, service, observations);
  const tasks = simulation.view.tasksOfService(service.id);
  const running = tasks.filter((task) => isRunning(task) && !isLostWithNode(simulation.view, task));
  return {
    service,
    modeDescription: describeMode(service),
    running: running.length,
    tasks: shownTasks(tasks).map((task) => ({
      task,
      standing: summarizeTask(task, context, observations),
    })),
    conditions: serviceConditions(simulation, context),
    waiting: waitingTasks(simulation, service.id).filter(findsNoNode),
    failure: lastFailure(context),
    canaries: explainCanaries(
      simulation.view,
      service,
      running,
      observations.trafficOf(service.id),
    ),
    // The dry run changes `simulation`, so it comes last. One instance is used for both because
    // building the node loads is expensive.
    dryRun: dryRun(simulation, service.id, observations),
  };
}

export function contextFor(
  { view, time }: SimulatedState,
  service: Service,
  observations: LeaderObservations,
): ServiceContext {
  return new ServiceContext(view, service, time, observations.timersOf(service.id).readySince);
}

export function dryRunService(
  { copyState, time, features, observations }: ExplainContext,
  serviceId: ServiceId,
): DryRunResult {
  return dryRun(new SimulatedState(copyState(), time, features), serviceId, observations);
}

/** A task that some node accepts is waiting for the scheduler's next pass only. */
function findsNoNode({ placement }: WaitingTasks): boolean {
  return placement !== undefined && placement.eligible.length === 0;
}

function isRunning(task: Task): boolean {
  return shouldRun(task.desired) && isReady(task);
}

function shownTasks(tasks: readonly Task[]): readonly Task[] {
  return groupBySlot(tasks).flatMap(({ active, past, removing }) => [
    ...active,
    ...[...past, ...removing].filter(({ status }) => !isTerminal(status.state)),
  ]);
}

/** Describes the mode and size of a service in a short phrase. */
function describeMode({ frame: { Mode: mode = {} }, schedule }: Service): string {
  if (schedule !== undefined) return "runs on a schedule";
  if (mode.Global !== undefined) return "one task on every eligible node";
  if (mode.GlobalJob !== undefined) return "one completion on every eligible node";
  if (mode.ReplicatedJob !== undefined) {
    const { TotalCompletions: total = 1, MaxConcurrent: atOnce = 1 } = mode.ReplicatedJob;
    return `${count(total, "completion")}, ${atOnce} at a time`;
  }
  return count(mode.Replicated?.Replicas ?? 1, "replica");
}

function count(number: number, noun: string): string {
  return number === 1 ? `1 ${noun}` : `${number} ${noun}s`;
}
