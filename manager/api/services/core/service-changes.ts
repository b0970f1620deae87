/** Builds the store changes that create, update and roll back services, from validated specs. */
import type { EndpointPortConfig } from "../../../../shared/docker-api/endpoint.js";
import type { ServiceFrame, ServiceSpec } from "../../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import { assert } from "../../../../shared/errors/assert.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
  NameConflictError,
  NotFoundError,
  UnimplementedError,
} from "../../../../shared/errors/cluster-error.js";
import { BOUND_PORTS_LABEL, boundPort, boundPorts } from "../../../../shared/model/bound-ports.js";
import { canaryRevision } from "../../../../shared/model/canary.js";
import { withSafeOrder } from "../../../../shared/model/default-order.js";
import type { ServiceId } from "../../../../shared/model/ids.js";
import { overlayTargets } from "../../../../shared/model/network.js";
import {
  compareRevisions,
  type HostPortConfig,
  type Revision,
  revisionHash,
} from "../../../../shared/model/revision.js";
import { isRouted } from "../../../../shared/model/route.js";
import { AUTOSCALING_FORMAT } from "../../../../shared/model/scaling.js";
import {
  ADDRESS_JOB_FORMAT,
  isAddressJob,
  isScheduled,
  scheduleOf,
} from "../../../../shared/model/schedule.js";
import {
  isJob,
  type PreviousService,
  type Service,
  serviceName,
} from "../../../../shared/model/service.js";
import { isAutoscaled, withKeptScale } from "../../../../shared/settings/core/replica-range.js";
import { currentState } from "../../../orchestration/orchestrator/core/runs/run-state.js";
import {
  nextRevision,
  restoreRevision,
} from "../../../orchestration/orchestrator/core/updater/restore-revision.js";
import type { Change } from "../../../store/core/change.js";
import { checkReadableByManagers } from "../../../store/core/manager-formats.js";
import { missingFiles } from "../../../store/core/missing-files.js";
import type { StoreView } from "../../../store/core/view.js";
import { checkAddressesKnown, checkPortsFree, checkPortsOfSkepd } from "./checks/check-endpoint.js";
import { checkScheduleChange } from "./checks/check-runs.js";
import { fitToTasks } from "./kept-tasks.js";
import { changesOnlyReplicas } from "./manual-scale.js";

/** A completed and validated spec. */
export interface AcceptedSpec {
  readonly frame: ServiceFrame;
  readonly template: TaskSpec;
}

export function splitSpec(spec: ServiceSpec): AcceptedSpec {
  const { TaskTemplate: template = {}, ...frame } = spec;
  return { frame: withSafeOrder(frame, template), template };
}

/**
 * @throws NameConflictError; InvalidArgumentError for a port that another service uses, and for a
 * secret or config that does not exist
 */
export function planServiceCreate(
  view: StoreView,
  id: ServiceId,
  spec: AcceptedSpec,
  { atMs, by }: Authorship,
): Change {
  const { template } = spec;
  const frame = withKeptScale(spec.frame, undefined);
  const name = serviceName(frame);
  if (view.serviceByName(name) !== undefined) throw new NameConflictError("service", name);
  if (isAddressJob(frame)) checkReadableByManagers(view, ADDRESS_JOB_FORMAT);
  if (isAutoscaled(frame)) checkReadableByManagers(view, AUTOSCALING_FORMAT);
  checkFilesExist(view, template);
  checkPortsOfSkepd(view, frame, undefined);
  checkAddressesKnown(view, frame, undefined);
  checkPortsFree(frame.EndpointSpec ?? {}, () => view.services());
  const service = { id, version: 0, createdAtMs: atMs, updatedAtMs: atMs, frame, revision: 1 };
  // With this state the command has a format that managers without schedules do not read.
  const schedule = scheduleOf(frame);
  return {
    kind: "create-service",
    service: { ...service, ...(schedule && { schedule: currentState(service, schedule) }) },
    revision: { ...makeRevision(view, id, 1, atMs, { frame, template }), ...authorship(by) },
  };
}

interface Authorship {
  readonly atMs: number;
  /** The client's `User-Agent`. */
  readonly by?: string | undefined;
}

export interface PlannedUpdate extends Authorship {
  /** The service version that the client read. */
  readonly expectedVersion: number;
  /** The client may have chosen the number of replicas, as `service scale` does. */
  readonly mayScale?: boolean;
}

/**
 * @throws UnimplementedError for a changed name or mode, as Docker does
 * @throws InvalidArgumentError as `planServiceCreate`
 */
export function planServiceUpdate(
  view: StoreView,
  service: Service,
  { frame, template }: AcceptedSpec,
  { expectedVersion, atMs, by, mayScale = false }: PlannedUpdate,
): PlannedChange {
  if (serviceName(frame) !== serviceName(service.frame)) {
    throw new UnimplementedError("renaming services is not supported");
  }
  if (modeOf(frame) !== modeOf(service.frame)) {
    throw new UnimplementedError("service mode change is not allowed");
  }
  if (isAutoscaled(frame)) checkReadableByManagers(view, AUTOSCALING_FORMAT);
  checkScheduleChange(view, service, frame);
  checkFilesExist(view, template);
  checkPortsOfSkepd(view, frame, service.frame);
  checkAddressesKnown(view, frame, service.frame);
  checkPortsFree(frame.EndpointSpec ?? {}, () =>
    view.services().filter((other) => other.id !== service.id),
  );
  const current = view.revision(service.id, service.revision);
  const next = makeRevision(
    view,
    service.id,
    nextRevision(view, service.id, service.revision),
    atMs,
    {
      frame,
      template,
    },
  );
  const isUnchanged = compareRevisions(current, next) === "none";
  const mayBeScaling = isAutoscaled(frame) && mayScale && isUnchanged;
  const isScaledByHand = mayBeScaling && changesOnlyReplicas(frame, service.frame);
  return {
    kind: "update-service",
    serviceId: service.id,
    expectedVersion,
    frame: isScaledByHand ? frame : withKeptScale(frame, service.frame),
    revision: isUnchanged ? service.revision : next.number,
    ...(isUnchanged ? {} : { newRevision: { ...next, ...authorship(by) } }),
    previous: { frame: service.frame, revision: service.revision },
  };
}

/**
 * Swaps the current and the previous spec.
 * @throws FailedPreconditionError if the service was never updated, or used a secret or config that
 * was removed
 */
export function planServiceRollback(
  view: StoreView,
  service: Service,
  { expectedVersion, atMs, by }: PlannedUpdate,
): PlannedChange {
  const previous = previousOf(service);
  checkCanReturn(view, service, previous.revision);
  checkScheduleChange(view, service, previous.frame);
  return {
    kind: "update-service",
    serviceId: service.id,
    expectedVersion,
    frame: withKeptScale(previous.frame, service.frame),
    ...restoreRevision(view, service, previous.revision, { createdAtMs: atMs, ...authorship(by) }),
    previous: { frame: service.frame, revision: service.revision },
    ...(!isScheduled(previous.frame) && rollbackStarted(service, atMs)),
  };
}

/** @throws FailedPreconditionError if the service was never updated */
export function previousOf({ previous, frame }: Service): PreviousService {
  if (previous !== undefined) return previous;
  throw new FailedPreconditionError(`service ${serviceName(frame)} does not have a previous spec`);
}

/**
 * Restores the task template and host-published ports of revision `target`; all other fields of the
 * service stay unchanged.
 * @throws NotFoundError; FailedPreconditionError if the service already runs the same template
 */
export function planRollbackToRevision(
  view: StoreView,
  service: Service,
  target: number,
  planned: PlannedUpdate,
): Change {
  const revision = view.revision(service.id, target);
  const name = serviceName(service.frame);
  if (revision === undefined) throw new NotFoundError("revision", `${target} of ${name}`);
  checkCanReturn(view, service, target);
  const frame = withSafeOrder(
    withHostPorts(service.frame, revision.hostPorts ?? []),
    revision.template,
  );
  const change = planServiceUpdate(view, service, { frame, template: revision.template }, planned);
  const { newRevision } = change;
  if (newRevision === undefined) {
    throw new FailedPreconditionError(
      `service ${name} already runs the template of revision ${target}`,
    );
  }
  return {
    ...change,
    newRevision: { ...newRevision, rollbackOf: target },
    ...rollbackStarted(service, planned.atMs),
  };
}

export function changedService(change: Change): ServiceId {
  if (change.kind === "create-service") return change.service.id;
  assert(change.kind === "update-service", `${change.kind} does not change a service`);
  return change.serviceId;
}

function checkFilesExist(view: StoreView, template: TaskSpec): void {
  const missing = missingFiles(view, template);
  if (missing !== undefined) throw new InvalidArgumentError(missing);
}

function checkCanReturn(view: StoreView, { id, frame }: Service, target: number): void {
  const missing = missingFiles(view, view.revision(id, target)?.template ?? {});
  if (missing === undefined) return;
  throw new FailedPreconditionError(
    `service ${serviceName(frame)} cannot return to revision ${target}: ${missing}`,
  );
}

export function withHostPorts(
  frame: ServiceFrame,
  hostPorts: readonly HostPortConfig[],
): ServiceFrame {
  const { EndpointSpec: endpoint = {} } = frame;
  const { Ports: current = [] } = endpoint;
  if (hostPorts.length === 0 && !current.some(isOnHost)) return frame;
  const bound = boundPorts(frame);
  const inMesh = current.filter((port) => !isOnHost(port));
  const entries = [
    ...inMesh.flatMap((port) => (bound(port) ?? []).map((address) => boundPort(address, port))),
    ...hostPorts.flatMap((port) =>
      (port.HostAddresses ?? []).map((address) => boundPort(address, port)),
    ),
  ];
  const { [BOUND_PORTS_LABEL]: _replaced, ...labels } = frame.Labels ?? {};
  const Ports = [...inMesh, ...hostPorts.map(({ HostAddresses: _inLabel, ...port }) => port)];
  return {
    ...frame,
    Labels: entries.length === 0 ? labels : { ...labels, [BOUND_PORTS_LABEL]: entries.join() },
    EndpointSpec: { ...endpoint, Ports },
  };
}

type PlannedChange = Extract<Change, { readonly kind: "update-service" }>;

/** Jobs have no update status: a rollback only starts a new run. */
function rollbackStarted(service: Service, startedAtMs: number): Pick<PlannedChange, "update"> {
  if (isJob(service.frame) || isScheduled(service.frame)) return {};
  const holds = canaryRevision(service) !== undefined;
  const cause = holds ? "user-abort" : "user";
  const message = holds ? "canaries aborted by a user" : "manually requested rollback";
  return { update: { state: "rollback_started", cause, message, startedAtMs } };
}

function authorship(by: string | undefined): Pick<Revision, "by"> {
  return by === undefined ? {} : { by };
}

function makeRevision(
  view: StoreView,
  serviceId: ServiceId,
  number: number,
  createdAtMs: number,
  { frame, template }: AcceptedSpec,
): Revision {
  const ports = frame.EndpointSpec?.Ports ?? [];
  const bound = boundPorts(frame);
  const hostPorts = ports.filter(isOnHost).map((port: HostPortConfig): HostPortConfig => {
    const { HostAddresses: _sent, ...plain } = port;
    const HostAddresses = bound(port);
    return HostAddresses === undefined ? plain : { ...plain, HostAddresses };
  });
  const needsIngress = isRouted(frame) && overlayTargets(template).length === 0;
  const mesh = needsIngress || ports.length > hostPorts.length ? "published" : undefined;
  const revision: Revision = {
    serviceId,
    number,
    createdAtMs,
    template,
    ...(hostPorts.length === 0 ? {} : { hostPorts }),
    ...(mesh === undefined ? {} : { mesh }),
    hash: revisionHash(template, hostPorts, mesh),
  };
  return fitToTasks(view, revision, frame);
}

function isOnHost(port: EndpointPortConfig): boolean {
  return port.PublishMode === "host";
}

export function modeOf(frame: ServiceFrame): string {
  const mode = frame.Mode ?? {};
  return Object.keys(mode).find((name) => mode[name as keyof typeof mode] !== undefined) ?? "";
}
