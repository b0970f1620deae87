/**
 * A disconnected host does not learn the addresses of new tasks, so its tasks cannot talk to them.
 * Updates and rebalances therefore keep the working tasks on its networks until it is connected or down.
 */
import { overlayTargets } from "../../../../shared/model/network.js";
import type { Node } from "../../../../shared/model/node.js";
import type { Service } from "../../../../shared/model/service.js";
import type { Task } from "../../../../shared/model/task.js";
import type { StoreView } from "../../../store/core/view.js";

/** Finds a disconnected host that runs a task on one of the service's networks. The tasks of jobs serve nobody. */
export function disconnectedPeer(view: StoreView, { id, revision }: Service): Node | undefined {
  const networkIds = overlayTargets(view.revision(id, revision)?.template ?? {});
  if (networkIds.length === 0) return undefined;
  const isPeer = ({ addresses = [], desired, status }: Task): boolean =>
    desired === "running" &&
    status.state === "running" &&
    addresses.some(({ networkId }) => networkIds.includes(networkId));
  return view
    .nodes()
    .find((node) => node.status.state === "disconnected" && view.tasksOfNode(node.id).some(isPeer));
}
