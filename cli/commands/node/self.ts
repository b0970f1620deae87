/** Resolves `self` to the id of the node that the daemon runs on. */
import type { Client } from "../../daemon/client.js";
import { UsageError } from "../../errors.js";
import type { Filters } from "../../flags/filter.js";

const SELF = "self";

/** @throws UsageError if this host is not part of a swarm */
export async function nodeReference(client: Client, reference: string): Promise<string> {
  if (reference !== SELF) return reference;
  const info = await client.request("GET /info");
  const id = info.Swarm?.NodeID ?? "";
  if (id !== "") return id;
  // A request that only managers answer fails with the reason why this node has no id.
  await client.request("GET /nodes");
  throw new UsageError("node ID not found in /info: use the node's name instead of self");
}

export async function resolveSelf(client: Client, filters: Filters): Promise<Filters> {
  const nodes = filters["node"];
  if (nodes === undefined) return filters;
  return { ...filters, node: await Promise.all(nodes.map((node) => nodeReference(client, node))) };
}
