/**
 * Gives a revision the ports of the service's routes. A new port is thereby rolled out like a new image:
 * the former tasks keep their requests until others are ready on it. If there are tasks with the same
 * content that serve these routes, the revision gets their ports and their commit instead, so that they stay.
 */
import type { ServiceFrame } from "../../../../shared/docker-api/service-spec.js";
import {
  hostsOf,
  type Probe,
  READINESS_FORMAT,
  readinessCheck,
  readyForwardingOf,
  routePortsOf,
} from "../../../../shared/model/readiness.js";
import {
  compareRevisions,
  type Revision,
  revisionHash,
} from "../../../../shared/model/revision.js";
import { isRouted } from "../../../../shared/model/route.js";
import { ROUTE_ANSWERS_FORMAT } from "../../../../shared/model/route-answers.js";
import { distinctPorts, type RoutePorts } from "../../../../shared/model/route-ports.js";
import { isScheduled } from "../../../../shared/model/schedule.js";
import { isJob } from "../../../../shared/model/service.js";
import { canonicalText } from "../../../../shared/model/stable-hash.js";
import { isReady, type Task } from "../../../../shared/model/task.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import { isReadableByManagers } from "../../../store/core/manager-formats.js";
import type { StoreView } from "../../../store/core/view.js";
import { changesOnlyCommit, withCommitOf } from "./kept-commit.js";

/** @param next a revision without the ports of routes, for the service with this `frame` */
export function fitToTasks(view: StoreView, next: Revision, frame: ServiceFrame): Revision {
  if (isJob(frame) || isScheduled(frame)) return next;
  return withForwarding(view, fitPorts(view, next, frame), frame);
}

/**
 * Lets the readiness check send the headers that routers send. If an earlier release has stored a revision with the
 * same container, its tasks have passed the check without these headers, and the check stays as it was.
 */
function withForwarding(view: StoreView, revision: Revision, frame: ServiceFrame): Revision {
  const readyForwarding = readyForwardingOf(revision.template, frame);
  if (!readyForwarding || !isReadableByManagers(view, ROUTE_ANSWERS_FORMAT)) return revision;
  const isEarlier = view
    .revisions(revision.serviceId)
    .some((stored) => !stored.readyForwarding && hasSameContainer(stored, revision));
  return isEarlier ? revision : { ...revision, readyForwarding };
}

function fitPorts(view: StoreView, next: Revision, frame: ServiceFrame): Revision {
  const isProbed = isRouted(frame) && isReadableByManagers(view, READINESS_FORMAT);
  const wanted = isProbed ? routePortsOf(frame) : undefined;
  const service = view.service(next.serviceId);
  const current = service && view.revision(service.id, service.revision);
  if (service === undefined || current === undefined) return withPorts(next, wanted);

  // Revisions of earlier releases have no ports. Their tasks serve the ports that the routes had then.
  const earlierPorts = current.routePorts ? current.earlierRoutePorts : routePortsOf(service.frame);
  const tasks = view.tasksOfService(service.id).filter(({ desired }) => shouldRun(desired));
  const numbers = new Set([current.number, ...tasks.map(({ revision }) => revision)]);
  const inUse = view.revisions(service.id).filter(({ number }) => numbers.has(number));
  const isRelabelled = changesOnlyCommit(current, withPorts(next, current.routePorts));
  const fittedTo = (stored: Revision): Revision =>
    withPorts(isRelabelled ? next : withCommitOf(stored, next), stored.routePorts);
  const canKeepTasksOf = (stored: Revision): boolean => {
    if (!hasSameContainer(stored, fittedTo(stored))) return false;
    const served = distinctPorts(stored.routePorts ?? earlierPorts);
    if (!distinctPorts(wanted).every((port) => served.includes(port))) return false;
    const alike = inUse.filter((other) => hasSameContainer(stored, other));
    const own = tasks.filter(({ revision }) => alike.some(({ number }) => number === revision));
    return keepsCheck(stored, routePortsOf(frame), own);
  };

  const kept = inUse.findLast(canKeepTasksOf);
  const fitted = kept === undefined ? withPorts(next, wanted) : fittedTo(kept);
  if (fitted.routePorts === undefined || earlierPorts === undefined) return fitted;
  return { ...fitted, earlierRoutePorts: earlierPorts };
}

function hasSameContainer(revision: Revision, other: Revision): boolean {
  return compareRevisions(revision, other) !== "container";
}

/**
 * Whether a revision's readiness check may stay although the routes have changed. A check that differs from the
 * one that the routes would give stays only while its tasks pass it, and its host name still has a route.
 */
function keepsCheck(
  { routePorts, template }: Revision,
  wanted: RoutePorts,
  tasks: readonly Task[],
): boolean {
  if (routePorts === undefined) return true;
  if (tasks.some((task) => waitsForRemovedRoute(task, wanted))) return false;
  const probesOf = (ports: RoutePorts): readonly Probe[] =>
    readinessCheck(template, ports)?.probes ?? [];
  const probes = probesOf(routePorts);
  if (canonicalText(probes) === canonicalText(probesOf(wanted))) return true;
  const sendsFormerName = probes.some(
    (probe) => probe.kind === "http" && !hostsOf(wanted, probe.port).includes(probe.hostHeader),
  );
  return !sendsFormerName && tasks.some(isReady) && !tasks.some(failsCheck);
}

function waitsForRemovedRoute(
  { expectedAnswers = [], ranAtMs }: Task,
  wanted: RoutePorts,
): boolean {
  return (
    ranAtMs === undefined && expectedAnswers.some(({ address }) => !Object.hasOwn(wanted, address))
  );
}

/** Whether a task fails its readiness check. A task that is only slow to start does not count. */
function failsCheck({ status: { notReady, state } }: Task): boolean {
  return notReady !== undefined && (notReady.isOverdue || state === "running");
}

function withPorts(revision: Revision, routePorts: RoutePorts | undefined): Revision {
  if (routePorts === undefined) return revision;
  const { hostPorts, mesh, template } = revision;
  return { ...revision, routePorts, hash: revisionHash(template, hostPorts, mesh, routePorts) };
}
