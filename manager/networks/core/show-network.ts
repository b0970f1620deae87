/** API representation of networks: the predefined ones of every host and those of the cluster. */
import type {
  AttachedNetwork,
  EndpointResource,
  NetworkInspect,
  SubnetStatus,
} from "../../../shared/docker-api/network.js";
import type { NetworkAttachment } from "../../../shared/docker-api/task.js";
import { withoutSwitchOptions } from "../../../shared/model/encryption-switch.js";
import { formatTime } from "../../../shared/model/format-time.js";
import type { NetworkId } from "../../../shared/model/ids.js";
import { offsetIn, rangeOf, rangeOfAddress } from "../../../shared/model/ip-address.js";
import { macOf } from "../../../shared/model/mac-address.js";
import {
  allVips,
  isIngress,
  type Network,
  type NetworkAddresses,
  networkName,
} from "../../../shared/model/network.js";
import { isTerminal } from "../../../shared/model/task-state.js";
import { poolSize } from "../../allocation/core/address-pool.js";
import { taskName } from "../../store/core/task-name.js";
import type { StoreView } from "../../store/core/view.js";

export const VNI_OPTION = "com.docker.network.driver.overlay.vxlanid_list";

type AttachedSpec = NonNullable<AttachedNetwork["Spec"]>;

/** A cluster network, with the usage of its subnets. */
export function showNetwork(view: StoreView, network: Network): NetworkInspect {
  const { spec } = network;
  return {
    Name: networkName(spec),
    Id: network.id,
    Created: formatTime(network.createdAtMs),
    Scope: "swarm",
    Driver: "overlay",
    EnableIPv4: true,
    EnableIPv6: network.subnets.some(({ cidr }) => rangeOf(cidr).family === "ipv6"),
    IPAM: {
      Driver: "default",
      Config: network.subnets.map(({ cidr, range, gateway }) => ({
        Subnet: cidr,
        ...(range !== undefined && { IPRange: range }),
        ...(gateway !== undefined && { Gateway: gateway }),
      })),
    },
    Internal: spec.Internal === true,
    Attachable: spec.Attachable === true,
    Ingress: isIngress(network),
    ConfigFrom: { Network: "" },
    ConfigOnly: false,
    Options: {
      ...withoutSwitchOptions(spec.Options),
      [VNI_OPTION]: `${network.vni}`,
    },
    Containers: attachedContainers(view, network),
    Labels: { ...spec.Labels },
    Status: { IPAM: { Subnets: subnetUsage(view, network) } },
  };
}

/** Containers that users attached to the network, on all hosts. */
function attachedContainers(view: StoreView, network: Network): Record<string, EndpointResource> {
  const shown = view
    .attachments()
    .flatMap(({ addresses, containerId, containerName, id }) =>
      endpointOn(network, { addresses, containerId, name: containerName, id }),
    );
  return Object.fromEntries(shown);
}

/** All containers on the network, on all hosts: those of services, and those of users. */
export function showContainers(
  view: StoreView,
  network: Network,
): Record<string, EndpointResource> {
  const ofServices = view.tasks().flatMap((task) => {
    const { addresses, id, status } = task;
    if (isTerminal(status.state)) return [];
    const { containerId = "" } = status.container ?? {};
    return endpointOn(network, { addresses, containerId, name: taskName(view, task), id });
  });
  return { ...Object.fromEntries(ofServices), ...attachedContainers(view, network) };
}

interface NamedContainer {
  readonly id: string;
  readonly name: string;
  /** Empty before the container is created. */
  readonly containerId: string;
  readonly addresses: readonly NetworkAddresses[] | undefined;
}

/** Keyed by the container's id; empty if it has no address on the network. */
function endpointOn(
  network: Network,
  { addresses: all = [], containerId, id, name: Name }: NamedContainer,
): readonly (readonly [string, EndpointResource])[] {
  const addresses = all.find(({ networkId }) => networkId === network.id)?.addresses ?? [];
  if (containerId === "" || addresses.length === 0) return [];
  const ofFamily = (family: "ipv4" | "ipv6"): string => {
    const address = addresses.find((candidate) => candidate.includes(":") === (family === "ipv6"));
    return address === undefined ? "" : withPrefixLength(network, address);
  };
  const IPv4Address = ofFamily("ipv4");
  const IPv6Address = ofFamily("ipv6");
  const MacAddress = macOf(addresses);
  return [[containerId, { Name, EndpointID: id, MacAddress, IPv4Address, IPv6Address }]];
}

function subnetUsage(view: StoreView, network: Network): Record<string, SubnetStatus> {
  const inUse = addressesInUse(view, network.id);
  return Object.fromEntries(
    network.subnets.map((subnet) => {
      const range = rangeOf(subnet.cidr);
      const IPsInUse = inUse.filter((address) => offsetIn(range, address) !== undefined).length;
      const DynamicIPsAvailable = Math.max(0, poolSize(subnet) - IPsInUse);
      return [subnet.cidr, { IPsInUse, DynamicIPsAvailable }];
    }),
  );
}

function addressesInUse(view: StoreView, id: NetworkId): readonly string[] {
  const on = (all: readonly NetworkAddresses[] = []): readonly string[] =>
    all.filter(({ networkId }) => networkId === id).flatMap(({ addresses }) => addresses);
  return [
    ...view.nodes().flatMap(({ gateways }) => on(gateways)),
    ...view.services().flatMap(({ endpoint }) => on(allVips(endpoint))),
    ...view.attachments().flatMap(({ addresses }) => on(addresses)),
    ...view
      .tasks()
      .filter(({ status }) => !isTerminal(status.state))
      .flatMap(({ addresses }) => on(addresses)),
  ];
}

/**
 * `10.240.1.5/24`: adds the prefix length of the address's subnet, as Docker does. Clients parse the
 * result as a subnet, so an address whose network was removed gets that of a single host.
 */
export function withPrefixLength(network: Network | undefined, address: string): string {
  const subnet = network?.subnets.find(
    ({ cidr }) => offsetIn(rangeOf(cidr), address) !== undefined,
  );
  if (subnet === undefined) return rangeOfAddress(address) ?? address;
  return `${address}/${rangeOf(subnet.cidr).bits}`;
}

/**
 * API representation of a network in a task's attachments. It has a format of its own
 * (`AttachedNetwork`).
 */
export function showAttachment(
  view: StoreView,
  { networkId, addresses }: NetworkAddresses,
): NetworkAttachment {
  const network = view.network(networkId);
  const Addresses = addresses.map((address) => withPrefixLength(network, address));
  if (network === undefined) return { Network: { ID: networkId }, Addresses };
  const Configs = network.subnets.map(({ cidr, gateway }) => ({
    Subnet: cidr,
    ...(gateway !== undefined && { Gateway: gateway }),
  }));
  const driver = { Name: "overlay" };
  return {
    Network: {
      ID: network.id,
      Version: { Index: network.version },
      CreatedAt: formatTime(network.createdAtMs),
      UpdatedAt: formatTime(network.updatedAtMs),
      Spec: {
        Name: networkName(network.spec),
        Labels: { ...network.spec.Labels },
        DriverConfiguration: driver,
        Ingress: isIngress(network),
        ...requestedSubnets(network),
        Scope: "swarm",
      },
      DriverState: {
        ...driver,
        Options: { [VNI_OPTION]: `${network.vni}` },
      },
      IPAMOptions: { Driver: { Name: "default" }, Configs },
    },
    Addresses,
  };
}

/** As in Docker, the spec shows only the subnets that the user chose. */
function requestedSubnets({ spec }: Network): Pick<AttachedSpec, "IPAMOptions"> {
  const Configs = (spec.IPAM?.Config ?? [])
    .filter(({ Subnet: subnet = "" }) => subnet !== "")
    .map(({ Subnet: subnet = "", IPRange: range = "", Gateway: gateway = "" }) => ({
      Subnet: subnet,
      ...(range !== "" && { Range: range }),
      ...(gateway !== "" && { Gateway: gateway }),
    }));
  return Configs.length === 0 ? {} : { IPAMOptions: { Driver: { Name: "default" }, Configs } };
}
