/**
 * The planner of deployments and rollbacks: from the state and what this leader has seen, it derives the next
 * step. docs/design/deployments.md gives the reasons.
 */
import type { LogLine } from "../../../../../shared/docker-api/operation.js";
import { ClusterError } from "../../../../../shared/errors/cluster-error.js";
import { shortName } from "../../../../../shared/model/stack.js";
import type { DeploymentFailure } from "../../../../../shared/records/deployment.js";
import { fail, firstStep } from "../../../../leader/operations/core/step.js";
import { epochOf } from "../../../../store/core/epoch.js";
import { findRecord } from "../../../../store/records/core/read-records.js";
import { planSecondTry } from "./blame.js";
import { planConversions } from "./data/conversions.js";
import {
  describeUnusedImports,
  planImportStage,
  restartOnDirectory,
} from "./data/import-directories.js";
import { checkMoves } from "./data/move-volumes.js";
import { planRestore } from "./data/restore-data.js";
import {
  type DeploymentEnding,
  type DeploymentInput,
  type DeploymentStep,
  nextStage,
  serviceRows,
  type StageInput,
  type StageObservations,
} from "./deployment-step.js";
import { planImageCheck } from "./image-check.js";
import { formerWriters, untilMigrated, untilStopped } from "./live-tasks.js";
import { deploy, halfReplacedService, planRollout } from "./roll-out.js";
import { planRouteStage, unfinishedSwitch } from "./route-stages.js";
import { stagedServices } from "./stage.js";
import { unusedFiles } from "./unused-files.js";

/** The names of the steps that remove unused files begin with this. Their failure fails no deployment, and the next deployment tries again. */
const CLEAN_UP = "clean up";
const RESTORED = "the cluster was restored, or lost its quorum, during the deployment";

export function planDeploymentStep(
  input: DeploymentInput,
  seen: StageObservations,
): DeploymentStep {
  const { operation, plan, state, view } = input;
  if (findRecord(view, "deployment", operation.Subject)?.facts.id !== operation.ID)
    return end({
      outcome: "refused",
      message: `stack ${operation.Subject} was removed during its deployment`,
    });
  if (plan === undefined) return planDryRun(input);
  const staged = { ...input, plan, seen };
  if (input.epoch !== epochOf(view))
    return startStopped(staged) ?? endEarly(staged, { outcome: "interrupted", message: RESTORED });
  if (state.failure !== undefined)
    return startStopped(staged) ?? endAfterFailure(staged, state.failure);
  try {
    return advance(staged);
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    return { kind: "change", state: { failure: { message: error.message, services: [] } } };
  }
}

function planDryRun({ epoch, operation, results, view }: DeploymentInput): DeploymentStep {
  if (epoch !== epochOf(view)) return end({ outcome: "refused", message: RESTORED });
  if (operation.IsCancelled === true) return end({ outcome: "refused" });
  const dryRun = results.get("dry run");
  const error = dryRun?.error ?? results.get("plan")?.error;
  if (error !== undefined) return end({ outcome: "refused", message: error.message });
  if (dryRun?.plan === undefined)
    return { kind: "effect", name: "dry run", effect: { kind: "dry-run" } };
  const log = dryRun.plan.warnings?.map((warning) => ({
    Text: `WARNING: ${warning}`,
    IsWarning: true,
  }));
  return { kind: "change", name: "plan", plan: dryRun.plan, log };
}

function advance(input: StageInput): DeploymentStep {
  const { operation, plan, results, state, view } = input;
  for (const [name, { error }] of results)
    if (error?.isRefusal === true && !name.startsWith(CLEAN_UP)) fail(error.message);
  const stage = plan.stages[state.stage];
  checkMoves(input);
  if (stage === undefined && state.lateFailure !== undefined) fail(state.lateFailure);
  if (stage === undefined) return end({ outcome: plan.isDetached ? "detached" : "succeeded" });
  // A service that was removed to be replaced is created again even after a cancellation, so that it does not stay deleted.
  const removed = halfReplacedService(input, stage);
  if (removed !== undefined) return deploy(input, removed);
  // Neither does a cancellation leave services down that were stopped for a restore or a copy.
  const hasStopped = state.stopped?.some((name) => view.serviceByName(name) !== undefined) === true;
  const restart = operation.IsCancelled === true ? restartOnDirectory(input) : undefined;
  if (restart !== undefined) return restart;
  if (operation.IsCancelled === true && !hasStopped)
    return endEarly(input, { outcome: "interrupted", message: describeCancellation(input) });
  if (state.hostFault !== undefined)
    return planSecondTry(input, state.hostFault, stagedServices([stage]));

  switch (stage.kind) {
    case "act": {
      const { action } = stage;
      const waiting =
        action.kind === "remove-service" ? untilMigrated(input, action.name) : undefined;
      return waiting ?? nextStage(input, { action });
    }
    case "await-writers": {
      const writers = formerWriters(view, stage.sources);
      const waiting = untilStopped(input, writers, "the removed tasks that write to the same data");
      return waiting ?? nextStage(input);
    }
    case "check-image":
      return planImageCheck(input, stage);
    case "roll-out":
      return planRollout(input, stage.services);
    case "restore-data":
      return planRestore(input, stage);
    case "import-directories":
      return planImportStage(input, stage);
    case "await-conversions":
      return planConversions(input, stage.added);
    case "remove-unused-files":
      return removeUnusedFiles(input);
    default:
      return planRouteStage(input, stage);
  }
}

function removeUnusedFiles(input: StageInput): DeploymentStep {
  const log: LogLine[] = [];
  for (const file of unusedFiles(input.view, input.operation.Subject)) {
    const name = `${CLEAN_UP} ${file.Kind} ${file.Name}`;
    const error = input.results.get(name)?.error;
    if (error === undefined) return { kind: "change", name, action: { kind: "remove-file", file } };
    log.push({
      Text: `WARNING: the unused ${file.Kind} ${file.Name} was not removed: ${error.message}`,
      IsWarning: true,
    });
  }
  return nextStage(input, { log });
}

/** Names the services that were not deployed. The text is empty if the cancellation has only ended the wait. */
function describeCancellation({ operation, plan, state }: StageInput): string {
  const left = stagedServices(plan.stages.slice(state.stage))
    .filter(
      ({ name, write }) =>
        write !== "keep" && !state.deployed.some((service) => service.name === name),
    )
    .map(({ name }) => shortName(operation.Subject, name));
  return left.length === 0
    ? ""
    : `interrupted before these were deployed: ${[...new Set(left)].join(", ")}`;
}

/** A service that was stopped gets no task without a write. So it is written before an early end, out of its turn. */
function startStopped(input: StageInput): DeploymentStep | undefined {
  const { plan, results, state } = input;
  const restart = restartOnDirectory(input);
  if (restart !== undefined)
    return results.get("restart")?.error === undefined ? restart : undefined;
  const stopped = stagedServices(plan.stages).filter(({ name }) => state.stopped?.includes(name));
  return firstStep(stopped, (service) => {
    try {
      const step = deploy(input, service);
      const result = step.kind === "change" ? results.get(step.name ?? "") : undefined;
      return result?.error?.isRefusal === true ? undefined : step;
    } catch (error) {
      if (error instanceof ClusterError) return undefined;
      throw error;
    }
  });
}

/** The write of such a service was refused, or the rollback was to remove it. */
function describeStopped({ state, view }: StageInput): string[] {
  return (state.stopped ?? [])
    .filter((name) => view.serviceByName(name) !== undefined)
    .map((name) => `${name} stays stopped: \`skep service update --force ${name}\` starts it`);
}

function endAfterFailure(input: StageInput, failure: DeploymentFailure): DeploymentStep {
  const read = input.results.get("last lines");
  if (read === undefined)
    return { kind: "effect", name: "last lines", effect: { kind: "last-lines", failure } };
  return endEarly(input, { outcome: "failed", message: failure.message, ...read.explained });
}

function endEarly(
  input: StageInput,
  ending: DeploymentEnding & { readonly message: string },
): DeploymentStep {
  const unfinished = unfinishedSwitch(input);
  const lines = [
    ending.message,
    ...(unfinished?.lines ?? []),
    ...describeUnusedImports(input),
    ...describeStopped(input),
  ];
  const message = lines.join("\n").trim();
  return {
    kind: "change",
    rows: serviceRows(input.operation),
    ...(unfinished && { action: unfinished.action }),
    end: { ...ending, message },
  };
}

function end(ending: DeploymentEnding): DeploymentStep {
  return { kind: "change", end: ending };
}
