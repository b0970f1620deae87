/**
 * API representation of a service. The spec is assembled from the service's frame and the task
 * template of its revision.
 */
import type { Endpoint, EndpointPortConfig } from "../../../../../shared/docker-api/endpoint.js";
import type {
  JobStatus,
  RebalanceStatus,
  Service as ShownService,
  ServiceFrame,
  ServiceSpec,
  UpdateStatus,
} from "../../../../../shared/docker-api/service-spec.js";
import { canaryCount } from "../../../../../shared/model/canary.js";
import { formatTime } from "../../../../../shared/model/format-time.js";
import {
  isJob,
  type RebalanceProgress,
  type Service,
  type UpdateProgress,
} from "../../../../../shared/model/service.js";
import { withPrefixLength } from "../../../../networks/core/show-network.js";
import type { StoreView } from "../../../../store/core/view.js";
import { showSchedule } from "./show-schedule.js";

export function showService(view: StoreView, service: Service): ShownService {
  const { previous } = service;
  const ScheduleStatus = showSchedule(service);
  return {
    ID: service.id,
    Version: { Index: service.version },
    CreatedAt: formatTime(service.createdAtMs),
    UpdatedAt: formatTime(service.updatedAtMs),
    Spec: wholeSpec(view, service, service),
    ...(previous === undefined ? {} : { PreviousSpec: wholeSpec(view, service, previous) }),
    Endpoint: endpointOf(view, service),
    ...(service.update === undefined
      ? {}
      : { UpdateStatus: showUpdate(service.update, service.frame) }),
    ...(service.rebalance === undefined
      ? {}
      : { RebalanceStatus: showRebalance(service.rebalance) }),
    ...(isJob(service.frame) ? { JobStatus: jobStatusOf(view, service) } : {}),
    ...(ScheduleStatus && { ScheduleStatus }),
  };
}

function showUpdate(update: UpdateProgress, frame: ServiceFrame): UpdateStatus {
  const { state, message, startedAtMs, completedAtMs } = update;
  return {
    State: state,
    StartedAt: formatTime(startedAtMs),
    ...(completedAtMs === undefined ? {} : { CompletedAt: formatTime(completedAtMs) }),
    Message: message,
    ...(update.canaryFrom !== undefined && { Canaries: canaryCount(frame) }),
  };
}

function showRebalance(rebalance: RebalanceProgress): RebalanceStatus {
  const { state, by, message, startedAtMs, completedAtMs, moved, avoided } = rebalance;
  return {
    State: state,
    By: by,
    StartedAt: formatTime(startedAtMs),
    ...(completedAtMs === undefined ? {} : { CompletedAt: formatTime(completedAtMs) }),
    Moved: moved,
    ...(avoided.length === 0 ? {} : { Avoided: [...avoided] }),
    Message: message,
  };
}

/** Each run of a job without a schedule is a new revision, and their numbers are never reused. */
function jobStatusOf(view: StoreView, { id, revision, schedule }: Service): JobStatus {
  const { number: run = 0, startedAtMs } = schedule
    ? (schedule.runs.findLast(({ state }) => state !== "skipped") ?? {})
    : { number: revision, startedAtMs: view.revision(id, revision)?.createdAtMs };
  return {
    JobIteration: { Index: run },
    ...(startedAtMs === undefined ? {} : { LastExecution: formatTime(startedAtMs) }),
  };
}

/** The complete spec, with name and labels first, as in Docker's documentation. */
function wholeSpec(
  view: StoreView,
  service: Service,
  at: { readonly frame: ServiceFrame; readonly revision: number },
): ServiceSpec {
  const { Name, Labels, ...rest } = at.frame;
  return {
    ...(Name === undefined ? {} : { Name }),
    Labels: Labels ?? {},
    TaskTemplate: view.revision(service.id, at.revision)?.template ?? {},
    ...rest,
  };
}

/**
 * The assigned ports and virtual IPs. Host-published ports need no assignment, so they are shown
 * before the allocator has run.
 */
function endpointOf(view: StoreView, { frame, endpoint }: Service): Endpoint {
  if (endpoint !== undefined) {
    const VirtualIPs = endpoint.vips.flatMap(({ networkId, addresses }) =>
      addresses.map((address) => ({
        NetworkID: networkId,
        Addr: withPrefixLength(view.network(networkId), address),
      })),
    );
    return {
      Spec: frame.EndpointSpec ?? {},
      ...(endpoint.ports.length === 0 ? {} : { Ports: [...endpoint.ports] }),
      ...(VirtualIPs.length === 0 ? {} : { VirtualIPs }),
    };
  }
  const spec = frame.EndpointSpec ?? {};
  const ports = (spec.Ports ?? []).filter(isHostPublished);
  return { Spec: spec, ...(ports.length === 0 ? {} : { Ports: ports }) };
}

function isHostPublished(port: EndpointPortConfig): boolean {
  return port.PublishMode === "host" && (port.PublishedPort ?? 0) > 0;
}
