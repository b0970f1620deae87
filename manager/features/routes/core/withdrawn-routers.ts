/**
 * Which routers should get no visitors because of a network fault of their node. The leader decides it,
 * because a host does not know whether the others would serve better.
 */
import type { NodeId } from "../../../../shared/model/ids.js";
import { hasNetworkFault, isDown } from "../../../../shared/model/node.js";
import { isRouted } from "../../../../shared/model/route.js";
import { isServing, servingNodes } from "../../../networks/state/core/service-endpoints.js";
import type { StoreEvent } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";
import { routerService } from "./claimed-routes.js";

/**
 * A router stays if no node without a fault has one. It also stays beside the last tasks of a routed
 * service, which no other router may reach.
 */
export function withdrawnRouters(view: StoreView): NodeId[] {
  const faulty = new Set(
    view
      .nodes()
      .filter(hasNetworkFault)
      .map(({ id }) => id),
  );
  const router = routerService(view);
  if (faulty.size === 0 || router === undefined) return [];
  const routed = view.services().filter(({ frame }) => isRouted(frame));
  const needed = [router, ...routed]
    .map((service) => servingNodes(view, service))
    .filter((nodeIds) => nodeIds.every((id) => faulty.has(id)))
    .flat();
  return [...faulty].filter((id) => !needed.includes(id)).sort();
}

export function changesWithdrawals(view: StoreView, events: readonly StoreEvent[]): boolean {
  if (events.some(changesFault)) return true;
  return events.some(changesServingNodes) && view.nodes().some(hasNetworkFault);
}

function changesFault({ after, before, type }: StoreEvent): boolean {
  return type === "node" && hasNetworkFault(before) !== hasNetworkFault(after);
}

function changesServingNodes({ after, before, type }: StoreEvent): boolean {
  if (type === "node") return isDown(before) !== isDown(after);
  if (type !== "task" || before === undefined) return false;
  return isServing(before) !== (after !== undefined && isServing(after));
}
