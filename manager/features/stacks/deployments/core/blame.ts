/**
 * Decides whether the release or a host is to blame for the failure of a stage. If a host has taken a service
 * that the failing services need, the stage is tried again once that service is back. So a bad release still
 * fails, and a good one succeeds. What cannot be tried again fails the deployment, which is then not undone.
 */
import { SECOND_MS } from "../../../../../shared/core/time.js";
import { type Node, nodeHostname } from "../../../../../shared/model/node.js";
import { isUpdatePaused, type Service, serviceName } from "../../../../../shared/model/service.js";
import { shortName } from "../../../../../shared/model/stack.js";
import type { DeploymentFailure, HostFault } from "../../../../../shared/records/deployment.js";
import { neverRestarts } from "../../../../orchestration/orchestrator/core/restart.js";
import { awaitedPeer } from "../../../../orchestration/orchestrator/core/updater/awaited-peer.js";
import {
  isRollback,
  isUpdateInProgress,
} from "../../../../orchestration/orchestrator/core/updater/update-settings.js";
import { runsOnce } from "../../releases/core/migrations.js";
import {
  isKeptStopped,
  RECOVERY_MS,
  volumeDisturbance,
} from "../../releases/watch/core/disturbances.js";
import { dependenciesOf, type LostDependency } from "./dependencies.js";
import {
  type DeploymentStep,
  type StageInput,
  waitAtMost,
  waitedMs,
  waitFor,
} from "./deployment-step.js";
import {
  awaitedHost,
  disturbingHost,
  failedTasks,
  fullHost,
  hostLostUnder,
  interruptingHost,
  servesNewTasks,
} from "./lost-hosts.js";
import type { StagedService } from "./stage.js";

/** A task or a route can fail before the leader knows that its database's host is lost, or that the engine there has stopped. */
const NOTICED_WITHIN_MS = 4 * SECOND_MS;

interface Excuse {
  /** A clause that completes "Nothing was undone, because". */
  readonly reason: string;
  /** The services after whose return the failed service is tried again. Undefined if that cannot help. */
  readonly awaits?: readonly Service[];
  /** It completes "deploy again once". By default, a host has to be back. */
  readonly remedy?: string;
}

/**
 * Plans the step after services of a rollout have failed, or have not converged in time.
 * @param awaited the dependencies for which other services were still held back
 */
export function planServiceFailure(
  input: StageInput,
  failure: DeploymentFailure,
  awaited: readonly LostDependency[],
): DeploymentStep {
  if (failure.reasonToKeep !== undefined) return failWith(failure);
  const failing = presentServices(input, failure.services);
  const excuses = failing.map((service) => excuseOf(input, service));
  const blamed = failing.filter((_, index) => excuses[index] === undefined);
  if (blamed.length > 0 && blamed.every((service) => mayYetBeExcused(input, service)))
    return { kind: "wait", name: "cause", wakeInMs: SECOND_MS / 4 };
  if (blamed.length > 0 || failing.length < failure.services.length) return failWith(failure);
  const waits = awaited
    .filter(({ name }) => !failure.services.includes(name))
    .map(({ host, name }) => ({ reason: describeLossOf(input, name, host) }));
  return planExcused(input, failure, [...excuses.filter((each) => each !== undefined), ...waits]);
}

/** Plans the step after the routes of these services have not answered. */
export function planRouteFailure(
  input: StageInput,
  lines: readonly string[],
  routed: readonly string[],
): DeploymentStep {
  const failure = { message: lines.join("\n"), services: [] };
  const dependencies = routed.flatMap((name) => dependenciesOf(input, name));
  const needed = [...presentServices(input, routed), ...dependencies];
  const excuse = lostDependency(input, needed, Date.parse(input.operation.StartedAt));
  if (excuse !== undefined) return planExcused(input, failure, [excuse]);
  if (dependencies.length === 0) return failWith(failure);
  return (
    waitAtMost(input, "for the cause of a failing route", NOTICED_WITHIN_MS) ?? failWith(failure)
  );
}

function planExcused(
  input: StageInput,
  failure: DeploymentFailure,
  excuses: readonly Excuse[],
): DeploymentStep {
  if (excuses.length === 0) return failWith(failure);
  const reason = [...new Set(excuses.map((excuse) => excuse.reason))].join("; ");
  if (excuses.some(({ awaits }) => awaits === undefined) || isOverdue(input))
    return failAndAdvise(failure, reason, excuses[0]?.remedy);
  const awaited = excuses
    .flatMap(({ awaits = [] }) => awaits)
    .map(({ frame }) => serviceName(frame));
  const hostFault = { failure, reason, awaited: [...new Set(awaited)] };
  const Text = `WARNING: ${reason}, so the deployment waits and tries again`;
  return { kind: "change", state: { hostFault }, log: [{ Text, IsWarning: true }] };
}

/** Waits until the lost services are back, and then lets the failed services continue, one in each step. */
export function planSecondTry(
  input: StageInput,
  hostFault: HostFault,
  staged: readonly StagedService[],
): DeploymentStep {
  const { operation, state, view } = input;
  const { awaited, failure, reason } = hostFault;
  const missing = presentServices(input, awaited).find((service) => !servesNewTasks(view, service));
  if (missing !== undefined) {
    const name = shortName(operation.Subject, serviceName(missing.frame));
    if (!isOverdue(input)) return waitFor(input, `until ${name} is back`);
    if (awaitedHost(view, missing) !== undefined) return failAndAdvise(failure, reason);
    const stop = lastingStop(input, missing);
    return stop === undefined
      ? failWith(failure)
      : failAndAdvise(failure, stop.reason, stop.remedy);
  }
  const waiting =
    awaited.length > 0
      ? waitAtMost(input, "until the services have connected again", RECOVERY_MS)
      : undefined;
  if (waiting !== undefined) return waiting;

  const [name, ...others] = failure.services;
  const service = staged.find((candidate) => candidate.name === name);
  if (service === undefined) return { kind: "change", retries: true };
  // Only a write continues an update that has given up. Other tasks are restarted by their policy.
  const { update } = view.serviceByName(service.name) ?? {};
  const write = isUpdatePaused(update) || isRollback(update) ? service.write : "keep";
  return {
    kind: "change",
    name: `deploy ${service.name}`,
    action: { kind: "deploy-service", service: { ...service, write } },
    state: {
      deployed: state.deployed.filter((deployed) => deployed.name !== name),
      hostFault: { reason, awaited: [], failure: { ...failure, services: others } },
    },
  };
}

function excuseOf(input: StageInput, service: Service): Excuse | undefined {
  const { operation, view } = input;
  const name = shortName(operation.Subject, serviceName(service.frame));
  const consequence = runsOnce(view, service)
    ? `${name} may have run in part`
    : `${name} is not restarted`;
  if (hasFailedByItself(input, service)) {
    const excuse =
      lostDependency(
        input,
        dependenciesOf(input, serviceName(service.frame)),
        deployedAtMs(input, service),
      ) ?? lostOwnHost(input, service);
    const policy = view.revision(service.id, service.revision)?.template.RestartPolicy ?? {};
    if (excuse === undefined || !neverRestarts(policy)) return excuse;
    return { reason: `${excuse.reason}, and ${consequence}` };
  }
  const interrupting = interruptingHost(view, service);
  if (interrupting !== undefined)
    return { reason: `${describeLoss(interrupting)}, and ${consequence}` };
  const full = fullHost(view, service);
  if (full !== undefined)
    return {
      reason: `the disk of host ${nodeHostname(full)} is too full to start ${name}`,
      remedy: "the disk has room",
    };
  const peer = isUpdateInProgress(service.update) ? awaitedPeer(view, service) : undefined;
  const awaited = awaitedHost(view, service) ?? peer;
  if (awaited === undefined) return lastingStop(input, service);
  return {
    reason: `${name} waits for host ${nodeHostname(awaited)}, and starts when that is back`,
  };
}

function hasFailedByItself(input: StageInput, service: Service): boolean {
  const { operation, state, view } = input;
  const sinceMs = state.retriedAtMs ?? Date.parse(operation.StartedAt);
  const hasGivenUp = isUpdatePaused(service.update) || service.update?.cause !== undefined;
  if (hasGivenUp && service.updatedAtMs >= Date.parse(operation.StartedAt)) return true;
  return failedTasks(view, service).some(({ updatedAtMs }) => updatedAtMs >= sinceMs);
}

function lostDependency(
  input: StageInput,
  dependencies: readonly Service[],
  sinceMs: number,
): Excuse | undefined {
  const { state, view } = input;
  for (const dependency of dependencies) {
    const fromMs = Math.max(sinceMs, state.retriedAtMs ?? 0);
    const host = disturbingHost(view, dependency, state.hostLosses ?? [], fromMs);
    const name = serviceName(dependency.frame);
    if (host !== undefined)
      return { reason: describeLossOf(input, name, host), awaits: [dependency] };
    const stop = volumeDisturbance(view, dependency);
    if (stop !== undefined && stop.endedAtMs > fromMs && !replacesVolumes(input, dependency))
      return excuseByStop(input, dependency);
  }
  return undefined;
}

/** An operation that has begun in the second half of the timeout does not explain why nothing has progressed. */
function lastingStop(input: StageInput, service: Service): Excuse | undefined {
  const { atMs, state, view } = input;
  if (replacesVolumes(input, service)) return undefined;
  return isKeptStopped(view, service, atMs - state.timeoutMs / 2)
    ? excuseByStop(input, service)
    : undefined;
}

/** The deployment's own moves and reverts are no excuse, because they precede the services that depend on their volumes. */
function replacesVolumes({ plan, state }: StageInput, { frame }: Service): boolean {
  const isMoved = plan.volumeMoves?.some(({ Services }) => Services.includes(serviceName(frame)));
  return isMoved === true || state.reverts !== undefined;
}

function excuseByStop({ operation }: StageInput, service: Service): Excuse {
  const name = shortName(operation.Subject, serviceName(service.frame));
  return {
    reason: `${name} was stopped for an operation on its volumes`,
    awaits: [service],
    remedy: "that operation has ended",
  };
}

/** A task on a host that is cut off fails for lack of a network, and reports that when the host is back. */
function lostOwnHost({ state, view }: StageInput, service: Service): Excuse | undefined {
  const { hostLosses = [], retriedAtMs = 0 } = state;
  const hosts = failedTasks(view, service)
    .filter(({ updatedAtMs }) => updatedAtMs >= retriedAtMs)
    .map((task) => hostLostUnder(view, task, hostLosses, retriedAtMs));
  const [host] = hosts;
  if (host === undefined || hosts.includes(undefined)) return undefined;
  return { reason: describeLoss(host), awaits: [] };
}

function mayYetBeExcused(input: StageInput, service: Service): boolean {
  if (dependenciesOf(input, serviceName(service.frame)).length === 0) return false;
  const crashesAtMs = failedTasks(input.view, service)
    .filter(({ status }) => status.state === "failed")
    .map(({ updatedAtMs }) => updatedAtMs);
  const ageMs = input.atMs - Math.min(...crashesAtMs);
  return ageMs >= 0 && ageMs < NOTICED_WITHIN_MS;
}

/** An update that has rolled back by itself has changed the service again, so the start of that update counts. */
function deployedAtMs({ operation }: StageInput, { update, updatedAtMs }: Service): number {
  return Math.max(
    Date.parse(operation.StartedAt),
    Math.min(updatedAtMs, update?.startedAtMs ?? Infinity),
  );
}

function describeLoss(host: Node): string {
  return `host ${nodeHostname(host)} or its engine was lost`;
}

function describeLossOf({ operation }: StageInput, service: string, host: Node): string {
  return `${describeLoss(host)} while it ran ${shortName(operation.Subject, service)}`;
}

function isOverdue(input: StageInput): boolean {
  return waitedMs(input) >= input.state.timeoutMs;
}

function failAndAdvise(
  failure: DeploymentFailure,
  reason: string,
  remedy = "the host is back",
): DeploymentStep {
  return failWith({ ...failure, outsideCause: { reason, remedy } });
}

function failWith(failure: DeploymentFailure): DeploymentStep {
  return { kind: "change", state: { failure } };
}

function presentServices({ view }: StageInput, names: readonly string[]): Service[] {
  return names.map((name) => view.serviceByName(name)).filter((service) => service !== undefined);
}
