/**
 * While a route's new port is rolled out, the tasks that have not been replaced serve the former
 * one.
 */
import { routePortsOf } from "../../../../shared/model/readiness.js";
import { isRouted } from "../../../../shared/model/route.js";
import { distinctPorts } from "../../../../shared/model/route-ports.js";
import type { Service } from "../../../../shared/model/service.js";
import type { Task } from "../../../../shared/model/task.js";
import { isTerminal } from "../../../../shared/model/task-state.js";
import type { StoreEvent } from "../../../store/core/change.js";
import { isOnDownNode } from "../../../store/core/task-counts.js";
import type { StoreView } from "../../../store/core/view.js";

/** The former ports of the service's routes, by `routeAddress`. */
export function formerPorts(view: StoreView, service: Service): ReadonlyMap<string, number[]> {
  const found = new Map<string, number[]>();
  const tasks = view
    .tasksOfService(service.id)
    .filter((task) => mayServe(task) && !isOnDownNode(view, task));
  const previous = new Map(Object.entries(routePortsOf(service.previous?.frame)));
  const earlier =
    view.revision(service.id, service.revision)?.earlierRoutePorts ?? Object.fromEntries(previous);
  for (const number of new Set(tasks.map(({ revision }) => revision))) {
    if (number === service.revision) continue;
    // A revision of an earlier release has no ports, and no revision has the routes that came
    // later.
    const { routePorts = earlier } = view.revision(service.id, number) ?? {};
    const own = new Set(Object.values(routePorts));
    const routes = Object.entries(routePortsOf(service.frame)).map(([address, port]) => {
      const former = [previous.get(address), routePorts[address]].find(
        (candidate) => candidate !== undefined && own.has(candidate),
      );
      return { address, former, port };
    });
    // A former port is not used if another route has moved to it: on the new tasks, it serves what
    // that route may protect with a password.
    const reassigned = new Set(
      routes.filter(({ former, port }) => former !== port).map(({ port }) => port),
    );
    for (const { address, former, port } of routes) {
      if (former === undefined || own.has(port) || reassigned.has(former)) continue;
      found.set(
        address,
        [...new Set([...(found.get(address) ?? []), former])].sort((a, b) => a - b),
      );
    }
  }
  return found;
}

/** Whether a task with other ports than those of its service has come or gone. */
export function changesFormerPorts(view: StoreView, event: StoreEvent): boolean {
  if (event.type !== "task" || event.after === undefined) return false;
  const { after, before } = event;
  const service = view.service(after.serviceId);
  if (service === undefined || !isRouted(service.frame)) return false;
  if (before?.desired === after.desired && mayServe(before) === mayServe(after)) return false;
  const portsOf = ({ revision }: Service | Task): string =>
    distinctPorts(view.revision(service.id, revision)?.routePorts).join();
  return portsOf(after) !== portsOf(service);
}

function mayServe({ status }: Task): boolean {
  return !isTerminal(status.state);
}
