/** The hosts, services and tasks on a network, for `network inspect --verbose`. */
import type { NetworkServiceInfo, PeerInfo } from "../../../shared/docker-api/network.js";
import type { NetworkId } from "../../../shared/model/ids.js";
import { isIngress, type Network, type NetworkAddresses } from "../../../shared/model/network.js";
import { nodeHostname, underlayAddress } from "../../../shared/model/node.js";
import { portKey } from "../../../shared/model/port-key.js";
import { roleOf } from "../../../shared/model/primary.js";
import { primaryAlias } from "../../../shared/model/primary-alias.js";
import type { Service } from "../../../shared/model/service.js";
import type { Task } from "../../../shared/model/task.js";
import { isTerminal } from "../../../shared/model/task-state.js";
import { isLostWithNode } from "../../orchestration/orchestrator/core/node-eligibility.js";
import { taskName } from "../../store/core/task-name.js";
import type { StoreView } from "../../store/core/view.js";
import { aliasesOn, hostnameOf } from "../state/core/service-endpoints.js";

export interface NetworkUsage {
  readonly Peers: PeerInfo[];
  readonly Services: Record<string, NetworkServiceInfo>;
}

export function showNetworkUsage(view: StoreView, network: Network): NetworkUsage {
  const services = view
    .services()
    .map((service) => [service, serviceOn(view, service, network)] as const)
    .filter((entry): entry is readonly [Service, NetworkServiceInfo] => entry[1] !== undefined);
  return {
    Peers: peersOn(view, network.id),
    Services: Object.fromEntries(services.map(([{ frame }, info]) => [frame.Name ?? "", info])),
  };
}

/** Hosts that have a gateway address on the network. */
function peersOn(view: StoreView, id: NetworkId): PeerInfo[] {
  return view
    .nodes()
    .filter(({ gateways }) => addressesOn(gateways, id).length > 0)
    .map((node) => ({ Name: nodeHostname(node), IP: underlayAddress(node) }))
    .toSorted((a, b) => (a.Name < b.Name ? -1 : 1));
}

/** @returns undefined if neither the service nor any of its tasks has an address on the network. */
function serviceOn(
  view: StoreView,
  { id, endpoint, frame, revision }: Service,
  network: Network,
): NetworkServiceInfo | undefined {
  const vips = addressesOn(endpoint?.vips, network.id);
  const VIP = firstOf(vips);
  const tasks = view
    .tasksOfService(id)
    .filter(
      (task) =>
        !isTerminal(task.status.state) && addressesOn(task.addresses, network.id).length > 0,
    );
  if (VIP === "" && tasks.length === 0) return undefined;
  const aliases = aliasesOn(view, id, network.id);
  const alias = primaryAlias(frame, view.revision(id, revision)?.template);
  const ofPrimary = alias?.kind === "own" ? vips : addressesOn(endpoint?.primaryVips, network.id);
  const published = isIngress(network) ? (endpoint?.ports ?? []) : [];
  return {
    VIP,
    ...(aliases.length > 0 && { Aliases: [...aliases] }),
    ...(vips.length > 1 && { VirtualIPs: [...vips] }),
    ...(alias &&
      ofPrimary.length > 0 && { Primary: { Alias: alias.name, VirtualIPs: [...ofPrimary] } }),
    Ports: published.map(
      ({ TargetPort: target = 0, PublishedPort, Protocol }) =>
        `Target: ${target}, Publish: ${portKey(PublishedPort, Protocol)}`,
    ),
    LocalLBIndex: 0,
    Tasks: tasks.map((task) => shownTask(view, task, network.id)),
  };
}

function shownTask(
  view: StoreView,
  task: Task,
  id: NetworkId,
): NonNullable<NetworkServiceInfo["Tasks"]>[number] {
  const node = task.nodeId === undefined ? undefined : view.node(task.nodeId);
  const addresses = addressesOn(task.addresses, id);
  const Role = roleOf(view, task);
  const hostname = hostnameOf(view, task);
  return {
    Name: taskName(view, task),
    EndpointID: task.id,
    EndpointIP: firstOf(addresses),
    ...(addresses.length > 1 && { EndpointIPs: [...addresses] }),
    Info: {
      Host: node?.description?.Hostname ?? "",
      State: isLostWithNode(view, task) ? "lost" : task.status.state,
      ...(hostname !== undefined && { Hostname: hostname }),
      ...(Role && { Role }),
    },
  };
}

/** The IPv4 address, if there is one: clients parse the field as one address. */
function firstOf(addresses: readonly string[]): string {
  return addresses.find((address) => !address.includes(":")) ?? addresses[0] ?? "";
}

function addressesOn(all: readonly NetworkAddresses[] = [], id: NetworkId): readonly string[] {
  return all.find(({ networkId }) => networkId === id)?.addresses ?? [];
}
