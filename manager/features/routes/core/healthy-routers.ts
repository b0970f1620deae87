/** The leader's view of which routers should get visitors. */
import type { NodeId } from "../../../../shared/model/ids.js";
import { isDown, type Node, nodeHostname } from "../../../../shared/model/node.js";
import type { RouterReport } from "../../../../shared/model/route-table.js";
import type { Task } from "../../../../shared/model/task.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import { isServing } from "../../../networks/state/core/service-endpoints.js";
import type { StoreView } from "../../../store/core/view.js";
import { routerService } from "./claimed-routes.js";

export interface RouterHealth {
  readonly node: Node;
  /** The reason; absent if the router is healthy. */
  readonly unhealthy?: string;
}

/**
 * The nodes on which a router runs or should run, ordered by host name. A missing report does not
 * count against a router, because it serves on while its `skepd` restarts or looks for a new
 * leader.
 */
export function routersHealth(
  view: StoreView,
  reportOf: (nodeId: NodeId) => Pick<RouterReport, "unhealthy"> | undefined,
): RouterHealth[] {
  const service = routerService(view);
  if (service === undefined) return [];
  const wanted = view.tasksOfService(service.id).filter(isWantedOrRunning);
  const byNode = Map.groupBy(wanted, ({ nodeId }) => nodeId);
  const nodes = view.nodes().toSorted((a, b) => (nodeHostname(a) < nodeHostname(b) ? -1 : 1));
  const routers: RouterHealth[] = [];
  for (const node of nodes) {
    const tasks = byNode.get(node.id);
    if (tasks === undefined) continue;
    const unhealthy = storedReason(node, tasks) ?? reportOf(node.id)?.unhealthy ?? "";
    routers.push(unhealthy === "" ? { node } : { node, unhealthy });
  }
  return routers;
}

/** After its order to stop, a router serves on for the drain delay. */
export function isWantedOrRunning({ desired, status }: Task): boolean {
  return shouldRun(desired) || status.state === "running";
}

function storedReason(node: Node, tasks: readonly Task[]): string | undefined {
  if (isDown(node)) return "its node is down";
  if (!tasks.some(({ desired }) => shouldRun(desired))) return "it is about to stop";
  return tasks.some(isServing) ? undefined : "it is not running";
}
