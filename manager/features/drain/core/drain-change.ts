/** The change of a node's spec that drains it. */
import { NS_PER_MS } from "../../../../shared/core/time.js";
import type { NodeDrainRequest, NodeSpec } from "../../../../shared/docker-api/node-spec.js";
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import type { Node } from "../../../../shared/model/node.js";
import type { Change } from "../../../store/core/change.js";

/**
 * Drains a node; if a deadline is given, the tasks that their services can spare are stopped by
 * then.
 * @throws InvalidArgumentError
 */
export function planDrain(
  { id: nodeId, spec }: Node,
  { IgnoreMinAvailable, Within: withinNs }: NodeDrainRequest,
  atMs: number,
): Change {
  if (withinNs !== undefined && withinNs < 0) {
    throw new InvalidArgumentError("a deadline cannot be negative");
  }
  const { DrainDeadline: _former, DrainIgnoresMinAvailable: _override, ...rest } = spec;
  const drained: NodeSpec = {
    ...rest,
    Availability: "drain",
    ...(IgnoreMinAvailable && { DrainIgnoresMinAvailable: true }),
  };
  if (withinNs === undefined) return { kind: "update-node", nodeId, spec: drained };
  const deadline = new Date(atMs + withinNs / NS_PER_MS).toISOString();
  return { kind: "update-node", nodeId, spec: { ...drained, DrainDeadline: deadline } };
}
