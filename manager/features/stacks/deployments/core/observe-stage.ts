/** Follows the services that the present stage has deployed. */
import type { ServiceId } from "../../../../../shared/model/ids.js";
import { isWaitMessage } from "../../../../../shared/model/service.js";
import type { DeploymentState } from "../../../../../shared/records/deployment.js";
import type { Observation } from "../../../../../shared/rollout/core/count-tasks.js";
import { progressMade } from "../../../../../shared/rollout/core/next-step.js";
import {
  justDeployed,
  observedAll,
  type ServiceState,
} from "../../../../../shared/rollout/core/rollout.js";
import { upToDateIn } from "../../../../api/lookup/core/select-objects.js";
import { showAvailability } from "../../../../api/services/core/min-available.js";
import { showService } from "../../../../api/services/core/show/show-service.js";
import { showTask } from "../../../../api/services/core/show/show-task.js";
import type { StoreView } from "../../../../store/core/view.js";
import type { DeploymentInput, StageObservations } from "./deployment-step.js";

/** The orchestrator needs a moment to create the tasks of a new spec. */
const INTERVAL_MS = 50;
/** An observation reads every task, so it is rarer for a large stack. */
const INTERVAL_PER_TASK_MS = 0.1;

export function observeStage(
  { atMs, nowMs, plan, state, view }: DeploymentInput,
  earlier: StageObservations | undefined,
): StageObservations {
  const fresh = {
    stage: state.stage,
    retriedAtMs: state.retriedAtMs,
    states: new Map(),
    progress: 0,
    waitingCount: 0,
    progressAtMs: nowMs,
    nextAtMs: nowMs,
    sequence: 0,
  };
  const isSameTry = earlier?.stage === state.stage && earlier.retriedAtMs === state.retriedAtMs;
  const seen = isSameTry ? earlier : fresh;
  const stage = plan?.stages[state.stage];
  if (stage?.kind !== "roll-out") return seen;

  const known = new Map<string, ServiceState>(seen.states);
  let { nextAtMs } = seen;
  const newlyDeployed = state.deployed.filter(({ name }) => !seen.states.has(name));
  for (const { before, name } of newlyDeployed) {
    const service = stage.services.find((staged) => staged.name === name);
    known.set(name, justDeployed(before, service));
    if (service?.write !== "keep") nextAtMs = Math.max(nextAtMs, nowMs + INTERVAL_MS);
  }
  const progressAtMs = known.size > seen.states.size ? nowMs : seen.progressAtMs;
  if (nowMs < nextAtMs) return { ...seen, states: known, nextAtMs, progressAtMs };

  const observations = observeServices(view, state.deployed, atMs);
  const states = observedAll(known, (name) => observations.get(name), nowMs, atMs);
  const progress = Math.max(seen.progress, progressMade(states));
  const waitingCount = [...observations.values()].filter(({ service }) =>
    isWaitMessage(service.UpdateStatus?.Message),
  ).length;
  const hasProgressed = progress > seen.progress || waitingCount < seen.waitingCount;
  const taskCount = [...observations.values()].reduce((sum, { tasks }) => sum + tasks.length, 0);
  return {
    stage: state.stage,
    retriedAtMs: state.retriedAtMs,
    states,
    progress,
    waitingCount,
    progressAtMs: hasProgressed ? nowMs : progressAtMs,
    nextAtMs: nowMs + INTERVAL_MS + taskCount * INTERVAL_PER_TASK_MS,
    sequence: view.sequence,
  };
}

/** The result is keyed by name, and lacks the services that were removed. */
function observeServices(
  view: StoreView,
  deployed: DeploymentState["deployed"],
  atMs: number,
): Map<string, Observation> {
  const liveNodes = new Set(
    view
      .nodes()
      .filter(({ status }) => status.state !== "down")
      .map(({ id }) => id),
  );
  const isUpToDate = upToDateIn(view);
  const observations = new Map<string, Observation>();
  for (const { id, name } of deployed) {
    const service = view.service(id as ServiceId);
    if (service === undefined) continue;
    observations.set(name, {
      service: { ...showService(view, service), ...showAvailability(view, service, atMs) },
      tasks: view
        .tasksOfService(service.id)
        .filter(isUpToDate)
        .map((task) => showTask(view, task)),
      liveNodes,
    });
  }
  return observations;
}
