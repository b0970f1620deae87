/**
 * Dry run of a change to a service: which tasks would be stopped and created, and on which nodes.
 */
import type { ServicePlan } from "../../../../../shared/docker-api/plan-and-explain.js";
import { assert } from "../../../../../shared/errors/assert.js";
import type { ServiceId } from "../../../../../shared/model/ids.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import { canonicalText } from "../../../../../shared/model/stable-hash.js";
import { isTerminal, shouldRun } from "../../../../../shared/model/task-state.js";
import { changeRefusal } from "../../../../orchestration/explain/core/change-refusal.js";
import { dryRun } from "../../../../orchestration/explain/core/dry-run.js";
import {
  contextFor,
  dryRunService,
  type ExplainContext,
} from "../../../../orchestration/explain/core/explain-service.js";
import { describeHeldStops } from "../../../../orchestration/explain/core/held-stops.js";
import type { PlannedStep } from "../../../../orchestration/explain/core/planned-steps.js";
import { showSteps, showWaiting } from "../../../../orchestration/explain/core/show-steps.js";
import { SimulatedState } from "../../../../orchestration/explain/core/simulated-state.js";
import { waitingTasks } from "../../../../orchestration/explain/core/waiting-tasks.js";
import type { Change } from "../../../../store/core/change.js";
import type { StoreView } from "../../../../store/core/view.js";
import type { ServiceRules } from "../../../core/service-rules.js";
import { changedService } from "../service-changes.js";
import { serviceWarnings } from "../warnings/service-warnings.js";

/**
 * @param simulation with earlier changes, which this one joins
 * @throws ClusterError the same errors as the change itself
 */
export function dryRunChange(
  input: ExplainContext & { readonly features: readonly ServiceRules[] },
  change: (view: StoreView) => Change,
  simulation = new SimulatedState(input.copyState(), input.time, input.features),
): ServicePlan {
  const features: readonly ServiceRules[] = input.features;
  const { serviceId, before } = applyChange(simulation, change);
  const Warnings = serviceWarnings(simulation.view, serviceId, before, features);
  const activeTasks = simulation.view
    .tasksOfService(serviceId)
    .filter(({ desired, status }) => shouldRun(desired) && !isTerminal(status.state));
  const result = dryRun(simulation, serviceId, input.observations);
  const { steps, outlook } = result;
  const { view } = simulation;
  const service = view.service(serviceId);
  assert(service !== undefined, `service ${serviceId} disappeared during the dry run`);
  if (outlook === "waiting")
    Warnings.push(...describeHeldStops(contextFor(simulation, service, input.observations)));
  for (const { dryRunWarnings } of features)
    Warnings.push(...(dryRunWarnings?.(input.copyState(), view, service) ?? []));
  const Obstacle = changeRefusal(view, service, before, result);
  const plannedSteps = showSteps(view, serviceId, steps);
  const unchangedSteps = before === undefined ? [] : stepsWithoutChange(input, serviceId);
  return {
    ...(before === undefined ? {} : { ID: serviceId, PresentRevision: before.revision }),
    Name: serviceName(service.frame),
    Revision: service.revision,
    Steps: plannedSteps,
    Waiting: waitingTasks(simulation, serviceId).map((group) => showWaiting(view, group)),
    Outlook: outlook,
    Totals: totalsOf(steps, activeTasks.length),
    Unchanged: canonicalText(plannedSteps) === canonicalText(unchangedSteps),
    Warnings,
    ...(Obstacle !== undefined && { Obstacle }),
  };
}

interface AppliedChange {
  readonly serviceId: ServiceId;
  /** The service before the change. It is undefined for a new service. */
  readonly before: Service | undefined;
}

function applyChange(simulation: SimulatedState, plan: (view: StoreView) => Change): AppliedChange {
  const result: { applied?: AppliedChange } = {};
  simulation.update(({ view, apply }) => {
    const change = plan(view);
    const serviceId = changedService(change);
    result.applied = { serviceId, before: view.service(serviceId) };
    apply(change);
  });
  assert(result.applied !== undefined, "the change was not applied");
  return result.applied;
}

/** The steps that would happen without the change. */
function stepsWithoutChange(input: ExplainContext, serviceId: ServiceId): unknown {
  return showSteps(input.copyState(), serviceId, dryRunService(input, serviceId).steps);
}

function totalsOf(steps: readonly PlannedStep[], activeCount: number): ServicePlan["Totals"] {
  const acts = steps.flatMap((step) => step.actions);
  const endings = acts.filter(({ kind }) => kind === "replace" || kind === "stop");
  const replacedOrStopped = new Set(endings.map(({ taskId }) => taskId));
  const stopped = endings.filter(({ fromNodeId }) => fromNodeId !== undefined);
  return {
    Created: acts.filter(({ newTaskId }) => newTaskId !== undefined).length,
    Stopped: stopped.length,
    Kept: Math.max(0, activeCount - replacedOrStopped.size),
  };
}
