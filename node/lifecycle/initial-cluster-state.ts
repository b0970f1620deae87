/**
 * Builds the initial state of a new cluster for `swarm init`: cluster object, ingress network and
 * first node.
 */
import { makeNetwork } from "../../manager/api/networks/core/network-changes.js";
import { newJoinTokens } from "../../manager/certificates/ca/join-tokens.js";
import type { ManagerOptions } from "../../manager/manager.js";
import { completeSwarmSpec } from "../../shared/docker-api/defaults.js";
import type { SwarmInitRequest } from "../../shared/docker-api/swarm-spec.js";
import { type Authority, type DataPath, DEFAULT_DATA_PATH } from "../../shared/model/cluster.js";
import { type NetworkId, newId } from "../../shared/model/ids.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Random } from "../../shared/ports/random.js";
import type { CertifiedNode } from "../../shared/rpc/tls-identity.js";
import { interfaceAddresses } from "../addresses/addresses.js";

/** The epoch is incremented by each restore and by `--force-new-cluster`. */
const FIRST_EPOCH = 1;

export function initialClusterState(
  request: SwarmInitRequest,
  issued: {
    readonly node: CertifiedNode;
    readonly authority: Authority;
    /** The unlock key, if autolock is on. */
    readonly unlockKey?: string | undefined;
  },
  { clock, random }: { readonly clock: Clock; readonly random: Random },
  host: { readonly hostname: string; readonly routes: readonly string[] },
): NonNullable<ManagerOptions["founding"]> {
  const { authority, unlockKey } = issued;
  const { hostname } = host;
  const { clusterId, nodeId } = issued.node;
  const nowMs = clock.wallMs();
  const times = { version: 0, createdAtMs: nowMs, updatedAtMs: nowMs };
  const { DefaultAddrPool: pools = [], SubnetSize, DataPathPort } = request;
  const dataPath: DataPath = {
    addressPools: pools.length > 0 ? pools : DEFAULT_DATA_PATH.addressPools,
    subnetBits: SubnetSize || DEFAULT_DATA_PATH.subnetBits,
    port: DataPathPort || DEFAULT_DATA_PATH.port,
  };
  // The key of a root belongs to `authority`: the spec is shown to every client.
  const { SigningCACert: _root, SigningCAKey: _key, ...caConfig } = request.Spec?.CAConfig ?? {};
  const spec = completeSwarmSpec({
    ...request.Spec,
    CAConfig: caConfig,
    Name: "default",
    EncryptionConfig: { AutoLockManagers: unlockKey !== undefined },
  });
  const joinTokens = newJoinTokens(authority, random);
  const availability = request.Availability ?? "active";
  return {
    cluster: {
      id: clusterId,
      ...times,
      spec,
      authority,
      joinTokens,
      dataPath,
      epoch: FIRST_EPOCH,
      ...(unlockKey !== undefined && { unlockKey, unlockKeyUnseen: true }),
    },
    ingress: makeNetwork({
      id: newId<NetworkId>(random),
      atMs: nowMs,
      request: { Name: "ingress", Ingress: true },
      cluster: { dataPath },
      others: [],
      hosts: [
        ...interfaceAddresses().map(({ address }) => ({ hostname, address })),
        ...host.routes.map((route) => ({ hostname, route })),
      ],
      turn: 0,
    }),
    node: {
      id: nodeId,
      ...times,
      spec: { Name: "", Labels: {}, Role: "manager", Availability: availability },
      status: { state: "unknown", message: "", address: "" },
    },
  };
}
