/** What a host knows by itself of cluster networks: those that it serves, and its containers on them. */
import type { EndpointResource, NetworkInspect } from "../../../shared/docker-api/network.js";
import { undefinedIfRefused } from "../../../shared/engine/response-status.js";
import { formatTime } from "../../../shared/model/format-time.js";
import { ENGINE_NETWORK_LABEL } from "../../../shared/model/network.js";
import {
  isIpv6,
  type OverlayNetwork,
  requiresEncryption,
} from "../../../shared/model/node-networks.js";
import { VNI_OPTION } from "../../networks/core/show-network.js";
import type { ApiContext } from "../api-context.js";
import { dockerOf } from "../engine/request-engine.js";
import type { Filters } from "../lookup/core/filters.js";
import { passesNetworkFilters } from "./select-networks.js";

/** The length of ids in `network ls`. A shorter text may be the name of an engine's network. */
const SHORT_ID = 12;

type Containers = Record<string, EndpointResource>;

/** As in Docker, a host that cannot read the cluster's state shows the networks that it has joined. */
export function servedNetworks({ host }: ApiContext, filters: Filters): readonly NetworkInspect[] {
  return (host.networks?.() ?? [])
    .map(showServed)
    .filter((network) =>
      passesNetworkFilters(filters, network, { type: "custom", isUsed: () => true }),
    );
}

/** @param reference a name, an id, or its beginning */
export async function inspectServed(
  context: ApiContext,
  reference: string,
): Promise<NetworkInspect | undefined> {
  const all = context.host.networks?.() ?? [];
  const found =
    all.find(({ name, networkId }) => name === reference || networkId === reference) ??
    all.find(({ networkId }) => reference.length >= SHORT_ID && networkId.startsWith(reference));
  if (found === undefined) return undefined;
  const filters = { label: [`${ENGINE_NETWORK_LABEL}=${found.networkId}`] };
  const docker = await dockerOf(context.engine);
  const Containers: Containers = {};
  // The engine has one network for each subnet.
  for (const { Id } of (await docker.listNetworks({ filters }).catch(undefinedIfRefused)) ?? []) {
    const network = await docker.getNetwork(Id).inspect().catch(undefinedIfRefused);
    Object.assign(Containers, network?.Containers);
  }
  return { ...showServed(found), Containers };
}

/**
 * The managers learn of a removed container a moment later. `docker compose down` does not wait for
 * that, and keeps a network that shows one.
 * @param own ids of the attached containers that the state has for this host
 */
export async function withoutRemovedContainers(
  context: ApiContext,
  containers: Containers,
  own: readonly string[],
): Promise<Containers> {
  const ids = own.filter((containerId) => Object.hasOwn(containers, containerId));
  if (ids.length === 0) return containers;
  const docker = await dockerOf(context.engine);
  const present = await docker
    .listContainers({ all: true, filters: { id: ids } })
    .catch(() => undefined);
  const removed = ids.filter((containerId) => present?.every(({ Id }) => Id !== containerId));
  return Object.fromEntries(Object.entries(containers).filter(([key]) => !removed.includes(key)));
}

function showServed(network: OverlayNetwork): NetworkInspect {
  return {
    Name: network.name,
    Id: network.networkId,
    Created: formatTime(Number.NaN),
    Scope: "swarm",
    Driver: "overlay",
    EnableIPv4: true,
    EnableIPv6: network.subnets.some(({ cidr }) => isIpv6(cidr)),
    IPAM: {
      Driver: "default",
      Config: network.subnets.map(({ cidr, gateway }) => ({ Subnet: cidr, Gateway: gateway })),
    },
    Internal: network.exit === "closed",
    Attachable: network.access === "attachable",
    Ingress: network.kind === "ingress",
    ConfigFrom: { Network: "" },
    ConfigOnly: false,
    Options: {
      [VNI_OPTION]: `${network.vni}`,
      ...(requiresEncryption(network) && { encrypted: "" }),
    },
    Containers: {},
    Labels: { ...network.labels },
  };
}
