/** Read-modify-write of a node's spec, shared by `node update`, `promote` and `demote`. */
import type { Node, NodeSpec } from "../../shared/docker-api/node-spec.js";
import type { Client } from "../daemon/client.js";

/** @param change returns the new spec, or undefined if there is nothing to change */
export async function updateNode(
  client: Client,
  reference: string,
  change: (node: Node) => NodeSpec | undefined,
): Promise<"updated" | "unchanged"> {
  const node = await client.request("GET /nodes/:id", { id: reference });
  const body = change(node);
  if (body === undefined) return "unchanged";
  const query = { version: node.Version.Index };
  await client.request("POST /nodes/:id/update", { id: node.ID, query, body });
  return "updated";
}
