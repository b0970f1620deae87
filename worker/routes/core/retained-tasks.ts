/**
 * Tasks reach a router through DNS at once, but their port only with a reload, which can take seconds. So a router
 * retains the tasks that served when a route got another port, until it has loaded that port.
 */
import type { ServiceId, TaskId } from "../../../shared/model/ids.js";
import type { Endpoint } from "../../../shared/model/node-networks.js";
import { routeAddress } from "../../../shared/model/route.js";
import type { ServedRoute } from "../../../shared/model/route-table.js";

interface Reload {
  /** The routes of all Caddies that serve. */
  readonly loaded: readonly ServedRoute[];
  readonly wanted: readonly ServedRoute[];
}

/** @param before the last result */
export function retainedTasks(
  reload: Reload,
  endpoints: readonly Endpoint[],
  before: ReadonlySet<TaskId>,
): ReadonlySet<TaskId> {
  const retained = new Set<TaskId>();
  for (const serviceId of servicesWithNewPort(reload)) {
    const tasks = endpoints.filter(
      ({ routed }) => routed?.serviceId === serviceId && routed.pool === "main",
    );
    const known = tasks.filter(({ taskId }) => before.has(taskId));
    const chosen = known.length > 0 ? known : tasks.filter(({ state }) => state === "serving");
    for (const { taskId } of chosen) retained.add(taskId);
  }
  return retained;
}

function servicesWithNewPort({ loaded, wanted }: Reload): Set<ServiceId> {
  const wantedByAddress = new Map(wanted.map((route) => [routeAddress(route), route]));
  const services = new Set<ServiceId>();
  for (const route of loaded) {
    const next = wantedByAddress.get(routeAddress(route));
    const [port] = next?.serviceId === route.serviceId ? portsOf(next) : [];
    const known = portsOf(route);
    if (port !== undefined && known.length > 0 && !known.includes(port))
      services.add(route.serviceId);
  }
  return services;
}

/** The route's own port comes first. */
function portsOf({ formerPorts = [], target }: ServedRoute): number[] {
  return target.kind === "tasks" ? [target.port, ...formerPorts] : [];
}
