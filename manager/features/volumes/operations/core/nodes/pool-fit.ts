/** Whether a node can take pooled copies. */
import { type Node, nodeHostname } from "../../../../../../shared/model/node.js";

/** Why the node's pool takes no copies and snapshots, as a sentence. */
export function poolRefusal(node: Node): string | undefined {
  const name = `node ${nodeHostname(node)}`;
  const { Pool, VolumeDetails } = node.description ?? {};
  if (VolumeDetails === undefined && node.description?.Volumes === undefined)
    return `${name} has no Docker engine`;
  if (Pool === undefined) return `${name} needs a newer release of Skep`;
  if (Pool.Unavailable !== undefined) return `${name} cannot have a pool: ${Pool.Unavailable}`;
  if (Pool.Error !== undefined) return `the pool of ${name} fails: ${Pool.Error}`;
  return Pool.Room === "full" ? `the pool of ${name} is full` : undefined;
}
