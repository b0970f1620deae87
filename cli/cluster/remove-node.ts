/** Takes a node out of the cluster's list, through the managers that stay. */
import { MINUTE_MS } from "../../shared/core/time.js";
import { updateNode } from "../operations/update-node.js";
import { type Fleet, get, type Host } from "./fleet.js";

const DEMOTION_LIMIT_MS = 2 * MINUTE_MS;

/** Resolves once the node is no member of the Raft group. */
export async function demoteNode(
  fleet: Fleet,
  managers: readonly Host[],
  { label, nodeId }: { readonly label: string; readonly nodeId: string },
): Promise<void> {
  await fleet.onManager(managers, (client) =>
    updateNode(client, nodeId, ({ Spec }) =>
      Spec.Role === "manager" ? { ...Spec, Role: "worker" } : undefined,
    ),
  );
  await fleet.waitUntil({ label, limitMs: DEMOTION_LIMIT_MS }, async () => {
    const now = await fleet.onManager(managers, (client) =>
      get(client, "GET /nodes/:id", { id: nodeId }),
    );
    return now.ManagerStatus === undefined ? undefined : "it is still a manager";
  });
}

export async function deleteNode(
  fleet: Fleet,
  managers: readonly Host[],
  nodeId: string,
): Promise<void> {
  await fleet.onManager(managers, (client) =>
    client.request("DELETE /nodes/:id", { id: nodeId, query: { force: true } }),
  );
}
