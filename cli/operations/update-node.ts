/** Read-modify-write of a node's spec, shared by `node update`, `promote` and `demote`. */
import type { Node, NodeSpec } from "../../shared/docker-api/node-spec.js";
import type { Client } from "../daemon/client.js";

/** @param change returns the new spec, or undefined if there is nothing to change */
export async function updateNode(
  client: Client,
  reference: string,
  change: (node: Node) => NodeSpec | undefined,
): Promise<"updated" | "unchanged"> {
  const node = await client.call<Node>("GET", `/nodes/${encodeURIComponent(reference)}`);
  const body = change(node);
  if (body === undefined) return "unchanged";
  const query = { version: node.Version.Index };
  await client.call("POST", `/nodes/${node.ID}/update`, { query, body });
  return "updated";
}
