/** The stage that deploys services, each when those that it depends on are ready, and waits until all tasks run. */
import { goDuration, NS_PER_MS, SECOND_MS } from "../../../../../shared/core/time.js";
import type { OperationRow } from "../../../../../shared/docker-api/operation.js";
import { nodeHostname } from "../../../../../shared/model/node.js";
import { shortName } from "../../../../../shared/model/stack.js";
import type {
  DeploymentFailure,
  DeploymentState,
} from "../../../../../shared/records/deployment.js";
import { nextStep, type RolloutStep } from "../../../../../shared/rollout/core/next-step.js";
import type { ProgressRow } from "../../../../../shared/rollout/core/rows.js";
import { planServiceFailure } from "./blame.js";
import { withVolumes } from "./data/move-volumes.js";
import { isSnapshotDue, planAroundSnapshot } from "./data/take-snapshot.js";
import { heldBackServices, type LostDependency } from "./dependencies.js";
import {
  type DeploymentStep,
  nextStage,
  ROUTINE_WAIT_MS,
  serviceRows,
  showRows,
  type StageInput,
  waitedMs,
} from "./deployment-step.js";
import { isRunningJob, liveTasksOf, untilMigrated, untilStopped } from "./live-tasks.js";
import { withNewLosses } from "./lost-hosts.js";
import { failedOutages } from "./outages.js";
import { changedServices, type Stage, type StagedService } from "./stage.js";

export function planRollout(input: StageInput, services: readonly StagedService[]): DeploymentStep {
  const { operation, plan, seen, state, view } = input;
  if (plan.isDetached) {
    const service = services[state.deployed.length];
    return service === undefined ? nextStage(input) : deploy(input, service);
  }
  const hostLosses = withNewLosses(view, state.hostLosses ?? []);
  if (hostLosses !== undefined) return { kind: "change", state: { hostLosses } };
  const due = nextStep(services, seen.states, (name) => shortName(operation.Subject, name));
  const heldBack = heldBackServices(input, due.next);
  const step = withoutHeldBack(input, due, heldBack);
  const begun = planNext(input, step.next);
  if (begun !== undefined) return begun;
  const rows = rowsOf(input, step.rows);
  if (step.verdict === "converged") return nextStage(input, { rows });
  if (step.verdict === "failed" || waitedMs(input) >= state.timeoutMs)
    return planFailure(input, failureOf(input, services, step), rows, [...heldBack.values()]);
  const outages = failedOutages(input);
  if (outages.size > 0) {
    // The other services have not failed, so the failure names only those that are down.
    const down = { ...input, seen: { ...seen, states: outages } };
    const failed = services.filter(({ name }) => outages.has(name));
    const last = nextStep(failed, outages);
    return planFailure(input, failureOf(down, failed, last), rowsOf(down, last.rows));
  }
  return showRows(input, rows) ?? { kind: "wait", name: "stage", wakeInMs: nextLookInMs(input) };
}

/** Takes these services out of the step, and lets their rows say why they wait. */
function withoutHeldBack(
  { operation }: StageInput,
  step: RolloutStep<StagedService>,
  heldBack: ReadonlyMap<string, LostDependency>,
): RolloutStep<StagedService> {
  const rows = step.rows.map((row) => {
    const lost = heldBack.get(row.id);
    if (lost === undefined) return row;
    const { host } = lost;
    const name = shortName(operation.Subject, lost.name);
    const fault = host.status.state === "disconnected" ? "is disconnected" : "was lost";
    return { ...row, text: `waits for ${name}, whose host ${nodeHostname(host)} ${fault}` };
  });
  return { ...step, next: step.next.filter(({ name }) => !heldBack.has(name)), rows };
}

/** @returns undefined if none of the services whose turn has come can be deployed now */
function planNext(input: StageInput, next: readonly StagedService[]): DeploymentStep | undefined {
  const [first] = next;
  if (isSnapshotDue(input)) return planAroundSnapshot(input, next, deploy);
  return first && deploy(input, first);
}

function planFailure(
  input: StageInput,
  failure: DeploymentFailure,
  rows: OperationRow[],
  awaited: readonly LostDependency[] = [],
): DeploymentStep {
  const step = planServiceFailure(input, failure, awaited);
  return step.kind === "change" ? { ...step, rows } : step;
}

/** Finds the service that was removed to be replaced, and not yet created again. */
export function halfReplacedService(
  { view }: StageInput,
  stage: Stage | undefined,
): StagedService | undefined {
  if (stage?.kind !== "roll-out") return undefined;
  return stage.services.find(
    ({ name, replaces }) => replaces !== undefined && view.serviceByName(name) === undefined,
  );
}

export function deploy(input: StageInput, staged: StagedService): DeploymentStep {
  const { view } = input;
  const service = asDue(input, staged);
  const { name, replaces, write } = service;
  const waiting = write === "keep" ? undefined : untilMigrated(input, name);
  if (waiting !== undefined) return waiting;
  const step = {
    kind: "change",
    name: `deploy ${name}`,
    action: { kind: "deploy-service", service },
    state: withoutWaiting(input, name),
  } as const;
  if (replaces === undefined) return withVolumes(input, service, step);
  if (view.serviceByName(name)?.id === replaces)
    return {
      kind: "change",
      name: `remove ${name}`,
      action: { kind: "remove-service", id: replaces, name, isReplaced: true },
    };
  // The old tasks would otherwise share their volumes with the new ones.
  return untilStopped(input, liveTasksOf(view, replaces), `the removed tasks of ${name}`) ?? step;
}

function withoutWaiting(
  { state: { held, stopped } }: StageInput,
  name: string,
): Partial<DeploymentState> {
  return {
    ...(held && { held: held.filter((other) => other !== name) }),
    ...(stopped && { stopped: stopped.filter((other) => other !== name) }),
  };
}

/** A service whose volumes have moved may have its spec already, and one that was stopped needs new tasks in any case. */
function asDue({ state }: StageInput, service: StagedService): StagedService {
  const { held = [], stopped = [] } = state;
  if (held.includes(service.name)) return { ...service, write: "keep" };
  if (!stopped.includes(service.name)) return service;
  return { ...service, write: service.write === "put" ? "put" : "restore", isForced: true };
}

/**
 * Returns the rows of progress, including those of earlier stages. A failed service has only the word
 * "failed", because the operation's message has the cause.
 */
function rowsOf(input: StageInput, rows: readonly ProgressRow[]): OperationRow[] {
  const { operation, plan, seen } = input;
  const changed = changedServices(plan);
  const shown = new Map(serviceRows(operation).map((row) => [row.Name, row]));
  for (const { id, text } of rows) {
    const name = shortName(operation.Subject, id);
    const kind = seen.states.get(id)?.kind;
    if (kind === "failed") shown.set(name, { Name: name, Text: "failed", IsRoutine: true });
    else if (kind === undefined && !changed.has(id))
      shown.set(name, { Name: name, Text: "unchanged", IsRoutine: true });
    else if (kind === "converged")
      shown.set(name, { Name: name, Text: text, IsRoutine: !changed.has(id) });
    else shown.set(name, { Name: name, Text: text, IsRoutine: waitedMs(input) < ROUTINE_WAIT_MS });
  }
  return [...shown.values()];
}

function failureOf(
  { operation, plan, seen, state, view }: StageInput,
  services: readonly StagedService[],
  { rows, verdict }: RolloutStep<StagedService>,
): DeploymentFailure {
  const isUnfinished = (name: string): boolean => seen.states.get(name)?.kind !== "converged";
  const changed = changedServices(plan);
  // An unchanged service whose turn has not come runs as before.
  const lines = rows
    .filter(({ id }) => isUnfinished(id) && (changed.has(id) || seen.states.has(id)))
    .map(({ id, text }) => `${shortName(operation.Subject, id)}: ${text}`);
  const unfinished = services.filter(({ name }) => isUnfinished(name));
  if (verdict === "waiting") {
    lines.unshift(`no progress for ${goDuration(state.timeoutMs * NS_PER_MS)}`);
    for (const { name } of unfinished.filter(({ name }) => isRunningJob(view, name)))
      lines.push(
        `The job ${shortName(operation.Subject, name)} is still running. Deploy again when it has ended, or give a longer --timeout.`,
      );
  }
  // A change may break the services that depend on it.
  const isAffected = ({ dependencies, name }: StagedService): boolean =>
    changed.has(name) || dependencies.some((dependency) => changed.has(dependency.name));
  const isUnrelated = plan.moves.length === 0 && !unfinished.some(isAffected);
  return {
    message: lines.join("\n"),
    services: unfinished.map(({ name }) => name).filter((name) => seen.states.has(name)),
    ...(isUnrelated && { reasonToKeep: "the deployment has not changed the services that fail" }),
  };
}

/** Returns the time until the services are observed again. Without a change of the store, only the end of a monitor period matters. */
function nextLookInMs({ nowMs, seen, view }: StageInput): number {
  if (seen.sequence !== view.sequence) return seen.nextAtMs - nowMs;
  let dueMs = nowMs + SECOND_MS;
  for (const state of seen.states.values())
    if (state.kind === "deployed") dueMs = Math.min(dueMs, state.untilMs ?? Infinity);
  return Math.max(dueMs, seen.nextAtMs) - nowMs;
}
