/** Creates what the first manager of a new cluster starts with: its identity and the first state. */
import { isAutolocked } from "../../manager/api/swarm/core/check-swarm.js";
import { SpareKeys } from "../../manager/certificates/autolock/spare-keys.js";
import { checkOwnRoot } from "../../manager/certificates/ca/own-root.js";
import type { SwarmInitRequest } from "../../shared/docker-api/swarm-spec.js";
import { createUnlockKey } from "../../shared/encryption/unlock-key.js";
import { listHostRoutes } from "../as-worker/create-network.js";
import type { ClusterNodeOptions } from "../cluster-node.js";
import { managerFolder } from "../data-folder/manager-folder.js";
import { initIdentity } from "../identity/identity.js";
import { initialClusterState } from "./initial-cluster-state.js";

export async function createCluster(
  request: SwarmInitRequest,
  host: Pick<
    ClusterNodeOptions,
    "clock" | "dataDir" | "hostname" | "network" | "programPath" | "random"
  >,
): Promise<Pick<ClusterNodeOptions, "founding" | "identity">> {
  const { clock, dataDir, hostname, random } = host;
  const unlockKey = isAutolocked(request) ? createUnlockKey(random) : undefined;
  const { SigningCACert: certificate = "", SigningCAKey: key = "" } = request.Spec?.CAConfig ?? {};
  const root = certificate === "" ? undefined : checkOwnRoot({ certificate, key }, clock.wallMs());
  const { identity, authority } = await initIdentity({ dataDir, clock, random, root, unlockKey });
  if (unlockKey !== undefined)
    await new SpareKeys(managerFolder(dataDir), random).add(undefined, unlockKey);
  const issued = { node: identity.node, authority, unlockKey };
  const routes = await listHostRoutes(host);
  return { identity, founding: initialClusterState(request, issued, host, { hostname, routes }) };
}
