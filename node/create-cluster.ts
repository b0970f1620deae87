/** Creates what the first manager of a new cluster starts with: its identity and the first state. */
import type { SwarmInitRequest } from "../shared/docker-api/swarm-spec.js";
import { createUnlockKey } from "../shared/encryption/unlock-key.js";
import type { ClusterNodeOptions } from "./cluster-node.js";
import { listHostRoutes } from "./create-network.js";
import { initIdentity } from "./identity.js";
import { initialClusterState, isAutolocked } from "./initial-cluster-state.js";

export async function createCluster(
  request: SwarmInitRequest,
  host: Pick<
    ClusterNodeOptions,
    "clock" | "dataDir" | "hostname" | "network" | "programPath" | "random"
  >,
): Promise<Pick<ClusterNodeOptions, "founding" | "identity">> {
  const { clock, dataDir, hostname, random } = host;
  const unlockKey = isAutolocked(request) ? createUnlockKey(random) : undefined;
  const { identity, authority } = await initIdentity({ dataDir, clock, random, unlockKey });
  const issued = { node: identity.node, authority, unlockKey };
  const routes = await listHostRoutes(host);
  return { identity, founding: initialClusterState(request, issued, host, { hostname, routes }) };
}
