/** An existing network as the request that creates the same one in another cluster. */
import type { IPAMConfig, Network, NetworkCreateRequest } from "../../shared/docker-api/network.js";
import type { ClusterInfo } from "../../shared/docker-api/swarm-spec.js";
import type { Task } from "../../shared/docker-api/task.js";
import {
  addressAt,
  canonicalAddress,
  overlaps,
  parseRange,
} from "../../shared/model/ip-address.js";
import { omitUndefined, undefinedIfEmpty } from "../omit-undefined.js";

/** Docker lists this among the options of a network, but the cluster assigns it. */
const ASSIGNED_OPTION = "com.docker.network.driver.overlay.vxlanid_list";

/** Docker's API omits the address pools if they are this default. */
const DOCKER_POOLS = ["10.0.0.0/8"];

export interface NetworkCluster {
  readonly tasks: readonly Task[];
  readonly swarm: Pick<ClusterInfo, "DefaultAddrPool" | "SubnetSize"> | undefined;
}

/** Leaves out subnets that the cluster assigned: the other cluster assigns its own. */
export function networkSettings(network: Network, cluster: NetworkCluster): NetworkCreateRequest {
  const { [ASSIGNED_OPTION]: _, ...options } = network.Options ?? {};
  const { Driver: driver = "default", Options: ipamOptions } = network.IPAM ?? {};
  const subnets = chosenSubnets(network, cluster);
  return omitUndefined({
    Name: network.Name,
    Driver: network.Driver,
    Options: undefinedIfEmpty(options),
    Internal: network.Internal === true ? true : undefined,
    Attachable: network.Attachable === true ? true : undefined,
    EnableIPv6: network.EnableIPv6 === true ? true : undefined,
    IPAM: undefinedIfEmpty({
      Driver: driver === "default" ? undefined : driver,
      Options: ipamOptions && undefinedIfEmpty(ipamOptions),
      Config: subnets.length === 0 ? undefined : subnets,
    }),
    Labels: network.Labels && undefinedIfEmpty(network.Labels),
  });
}

/**
 * The list of networks shows assigned subnets like chosen ones. A task on the network has both; for
 * a network without tasks, subnets of the pool's size within the pool count as assigned.
 */
function chosenSubnets(network: Network, { tasks, swarm }: NetworkCluster): IPAMConfig[] {
  const attached = tasks
    .flatMap(({ NetworksAttachments: attachments = [] }) => attachments)
    .find(({ Network: found }) => found?.ID === network.Id)?.Network;
  const subnets = (network.IPAM?.Config ?? []).map(withoutDefaultGateway);
  if (attached?.Spec !== undefined) {
    const { IPAMOptions: { Configs: requested = [] } = {} } = attached.Spec;
    return subnets.filter(({ Subnet: subnet = "" }) =>
      requested.some(({ Subnet: chosen = "" }) => isWithin(subnet, chosen)),
    );
  }
  const { DefaultAddrPool: pools = DOCKER_POOLS, SubnetSize: bits } = swarm ?? {};
  return subnets.filter(
    ({ Subnet: subnet = "" }) =>
      !subnet.endsWith(`/${String(bits)}`) || !pools.some((pool) => isWithin(subnet, pool)),
  );
}

/** Drops a gateway that is the first address of its subnet, which is the default. */
function withoutDefaultGateway({ Gateway: gateway = "", ...config }: IPAMConfig): IPAMConfig {
  const range = parseRange(config.Subnet ?? "");
  const first = range && addressAt(range, 1n);
  return gateway === "" || canonicalAddress(gateway) === first
    ? config
    : { ...config, Gateway: gateway };
}

function isWithin(subnet: string, pool: string): boolean {
  const inner = parseRange(subnet);
  const outer = parseRange(pool);
  return inner !== undefined && outer !== undefined && overlaps(inner, outer);
}
