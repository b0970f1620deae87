/** Real certificates for tests: a cluster with its own authority, and nodes certified by it. */
import {
  createAuthority,
  createCertificateRequest,
  issueCertificate,
  NODE_CERTIFICATE_LIFETIME_MS,
} from "../manager/certificates/ca/authority.js";
import type { Authority } from "../shared/model/cluster.js";
import { type ClusterId, newId, type NodeId } from "../shared/model/ids.js";
import type { NodeRole } from "../shared/model/node.js";
import { systemClock } from "../shared/ports/system-clock.js";
import { systemRandom } from "../shared/ports/system-random.js";
import { fixedIdentity, type IdentitySource } from "../shared/rpc/tls-identity.js";

export interface TestCluster {
  readonly clusterId: ClusterId;
  readonly authority: Authority;
  /** @param options times are wall clock (ms); currently valid by default */
  certify(
    role: NodeRole,
    options?: {
      readonly issuedAtMs?: number;
      readonly lifeMs?: number;
      readonly nodeId?: NodeId;
      readonly clusterId?: ClusterId;
    },
  ): Promise<{ readonly nodeId: NodeId; readonly identity: IdentitySource }>;
}

export async function testCluster(): Promise<TestCluster> {
  const clusterId = newId<ClusterId>(systemRandom());
  const authority = await createAuthority(clusterId, systemClock.wallMs());
  return {
    clusterId,
    authority,
    async certify(role, options = {}) {
      const nodeId = options.nodeId ?? newId<NodeId>(systemRandom());
      const { keyPem, csrPem } = await createCertificateRequest();
      const certificatePem = await issueCertificate(authority, csrPem, {
        subject: { nodeId, role, clusterId: options.clusterId ?? clusterId },
        nowWallMs: options.issuedAtMs ?? systemClock.wallMs(),
        lifeMs: options.lifeMs ?? NODE_CERTIFICATE_LIFETIME_MS,
      });
      const rootPem = authority.certificatePem;
      return { nodeId, identity: fixedIdentity({ keyPem, certificatePem, rootPem }) };
    },
  };
}

/** A cluster for fixtures that start before each test, where new certificates would take a third of the time. */
export interface SharedCluster extends Pick<TestCluster, "authority" | "clusterId"> {
  /** Issues the certificate at the first call for this role and id. */
  identityOf(role: NodeRole, nodeId: NodeId): Promise<IdentitySource>;
}

let shared: Promise<SharedCluster> | undefined;

/** All tests of a process get the same cluster. */
export function sharedCluster(): Promise<SharedCluster> {
  return (shared ??= testCluster().then(withKeptIdentities));
}

function withKeptIdentities(cluster: TestCluster): SharedCluster {
  const identities = new Map<string, IdentitySource>();
  return {
    clusterId: cluster.clusterId,
    authority: cluster.authority,
    async identityOf(role, nodeId) {
      const key = `${role} ${nodeId}`;
      const identity = identities.get(key) ?? (await cluster.certify(role, { nodeId })).identity;
      identities.set(key, identity);
      return identity;
    },
  };
}
