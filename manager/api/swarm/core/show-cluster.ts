/** API representation of the cluster, without the root's private key. */
import type { ClusterInfo, Swarm, SwarmSpec } from "../../../../shared/docker-api/swarm-spec.js";
import type { TLSInfo } from "../../../../shared/docker-api/tls-info.js";
import { type Cluster, dataPathOf } from "../../../../shared/model/cluster.js";
import { formatTime } from "../../../../shared/model/format-time.js";

export function showCluster(cluster: Cluster, trust: TLSInfo): ClusterInfo {
  const { addressPools, subnetBits, port } = dataPathOf(cluster);
  return {
    ID: cluster.id,
    Version: { Index: cluster.version },
    CreatedAt: formatTime(cluster.createdAtMs),
    UpdatedAt: formatTime(cluster.updatedAtMs),
    Spec: withoutSigner(cluster.spec),
    TLSInfo: trust,
    RootRotationInProgress: cluster.rootRotation !== undefined,
    DefaultAddrPool: [...addressPools],
    SubnetSize: subnetBits,
    DataPathPort: port,
  };
}

export function showSwarm(cluster: Cluster, trust: TLSInfo): Swarm {
  return {
    ...showCluster(cluster, trust),
    JoinTokens: { Worker: cluster.joinTokens.worker, Manager: cluster.joinTokens.manager },
  };
}

/**
 * Removes the signing key, which is secret, and its certificate: a spec with the certificate alone
 * would be rejected when a client sends it back.
 */
function withoutSigner(spec: SwarmSpec): SwarmSpec {
  const { SigningCACert: _certificate, SigningCAKey: _key, ...ca } = spec.CAConfig ?? {};
  return { ...spec, Labels: spec.Labels ?? {}, CAConfig: ca };
}
