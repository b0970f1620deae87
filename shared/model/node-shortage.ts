/** Members that need each other, as those of a database do, may never become ready while one has no node. */
import type { ServiceFrame } from "../docker-api/service-spec.js";
import { minAvailable } from "./availability.js";

/**
 * Only for a new service: a service that runs may have lost a node.
 * @param perNode the most replicas on one node; 0 or undefined means any number
 */
export function describeNodeShortage(
  frame: ServiceFrame,
  perNode: number | undefined,
  nodeCount: number,
): string | undefined {
  if (perNode === undefined || perNode === 0 || minAvailable(frame) === 0) return undefined;
  const replicas = frame.Mode?.Replicated?.Replicas ?? 0;
  const needed = Math.ceil(replicas / perNode);
  if (needed <= nodeCount) return undefined;
  return `it needs ${needed} nodes for its ${replicas} replicas, and the cluster has ${nodeCount}: add hosts with \`skep cluster add HOST\`, or use --detach if they are about to join`;
}
