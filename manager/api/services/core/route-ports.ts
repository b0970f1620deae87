/**
 * Gives a revision the ports of the service's routes. A new port is thereby rolled out like a new image:
 * the former tasks keep their requests until others are ready on it.
 */
import type { ServiceFrame } from "../../../../shared/docker-api/service-spec.js";
import { READINESS_FORMAT, routePortsOf } from "../../../../shared/model/readiness.js";
import {
  compareRevisions,
  type Revision,
  revisionHash,
} from "../../../../shared/model/revision.js";
import { isRouted } from "../../../../shared/model/route.js";
import { distinctPorts, type RoutePorts } from "../../../../shared/model/route-ports.js";
import { isScheduled } from "../../../../shared/model/schedule.js";
import { isJob, type Service } from "../../../../shared/model/service.js";
import { isReadableByManagers } from "../../../store/core/manager-formats.js";
import type { StoreView } from "../../../store/core/view.js";

/** @param next a revision without ports, for the service with this `frame` */
export function withRoutePorts(view: StoreView, next: Revision, frame: ServiceFrame): Revision {
  const isProbed =
    isRouted(frame) &&
    !isJob(frame) &&
    !isScheduled(frame) &&
    isReadableByManagers(view, READINESS_FORMAT);
  const wanted = isProbed ? routePortsOf(frame) : undefined;
  const service = view.service(next.serviceId);
  const current = service && view.revision(service.id, service.revision);
  if (
    current !== undefined &&
    service !== undefined &&
    (wanted ?? current.routePorts) !== undefined
  ) {
    const kept = withPorts(next, current.routePorts);
    if (compareRevisions(current, kept) !== "container" && serves(view, service, current, wanted))
      return kept;
  }
  return withPorts(next, wanted);
}

/** Whether the tasks need not be replaced. A port that is no longer routed matters only if they wait for it. */
function serves(
  view: StoreView,
  service: Service,
  current: Revision,
  wanted: RoutePorts | undefined,
): boolean {
  const known = new Set(distinctPorts(current.routePorts ?? routePortsOf(service.frame)));
  const needed = distinctPorts(wanted);
  if (!needed.every((port) => known.has(port))) return false;
  if (current.routePorts === undefined || needed.length === known.size) return true;
  // A task that has been ready has listened on all of them.
  return view
    .tasksOfService(service.id)
    .some(
      ({ ranAtMs, revision }) =>
        ranAtMs !== undefined &&
        compareRevisions(view.revision(service.id, revision), current) !== "container",
    );
}

function withPorts(revision: Revision, routePorts: RoutePorts | undefined): Revision {
  if (routePorts === undefined) return revision;
  const { hostPorts, mesh, template } = revision;
  return { ...revision, routePorts, hash: revisionHash(template, hostPorts, mesh, routePorts) };
}
