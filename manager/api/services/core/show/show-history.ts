/**
 * API representation of a service's stored revisions, newest first. Clients compute the differences
 * between their templates.
 */
import type { ServiceRevision } from "../../../../../shared/docker-api/service-history.js";
import { formatTime } from "../../../../../shared/model/format-time.js";
import { distinctPorts } from "../../../../../shared/model/route-ports.js";
import type { Service } from "../../../../../shared/model/service.js";
import { shouldRun } from "../../../../../shared/model/task-state.js";
import type { StoreView } from "../../../../store/core/view.js";

export function showHistory(view: StoreView, service: Service): ServiceRevision[] {
  const activeTasks = view.tasksOfService(service.id).filter(({ desired }) => shouldRun(desired));
  return view
    .revisions(service.id)
    .map(({ number, createdAtMs, template, hostPorts, routePorts, by, rollbackOf }) => ({
      Revision: number,
      CreatedAt: formatTime(createdAtMs),
      ...(by === undefined ? {} : { By: by }),
      ...(rollbackOf === undefined ? {} : { RollbackOf: rollbackOf }),
      Current: number === service.revision,
      Tasks: activeTasks.filter(({ revision }) => revision === number).length,
      TaskTemplate: template,
      ...(hostPorts === undefined ? {} : { HostPorts: [...hostPorts] }),
      ...(routePorts && { RoutePorts: distinctPorts(routePorts) }),
    }))
    .toReversed();
}
