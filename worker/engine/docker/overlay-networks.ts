/**
 * The cluster's networks on a Docker engine: one engine network of driver `bridge` per IPv4 subnet,
 * on a bridge device that already exists. An engine supports neither several subnets of a family in
 * a network nor several networks on a bridge, so each network uses another alternative name of the
 * same device.
 *
 * The engine's address range contains only this node's gateway, so that it cannot assign addresses:
 * every container is created with its own. The engine does not configure the bridge's addresses.
 */
import type { NetworkCreateOptions } from "dockerode";

import { dockerodeOf } from "../../../shared/engine/dockerode-modem.js";
import {
  type ApiVersion,
  type EngineClient,
  EngineResponseError,
} from "../../../shared/engine/engine-client.js";
import { TaskRefusedError } from "../../../shared/errors/engine-errors.js";
import { ENDPOINTS_SINCE_MINOR, staticAddresses } from "../../../shared/model/engine-endpoint.js";
import type { TaskId } from "../../../shared/model/ids.js";
import { MTU_OPTION } from "../../../shared/model/network.js";
import { isIpv6 } from "../../../shared/model/node-networks.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type {
  NetworkAttachment,
  NetworkDeclaration,
  NetworkPlane,
  TaskDnsConfig,
  TaskNetwork,
} from "../../network/network-plane.js";
import type { EngineIdentity, Networks } from "../engine.js";
import type { ConfiguredNetwork, ContainerConfig } from "./container-config.js";
import { networkLabels, networkOf, ownLabels } from "./container-labels.js";

/** Part of the error message in all engine versions so far. */
const OVERLAPS = /overlap/;
const FIREWALL_FAILED = /ip6?tables|nftables|firewalld/i;
const BRIDGE_OPTION = "com.docker.network.bridge.name";
/** First minor API version (Engine 28.0) with the gateway mode `nat-unprotected`. */
const UNPROTECTED_SINCE_MINOR = 48;

interface EngineNetwork {
  readonly Id: string;
  readonly Name: string;
  readonly Labels?: Readonly<Record<string, string>> | null | undefined;
  readonly Options?: Readonly<Record<string, string>> | null | undefined;
  readonly Internal?: boolean;
  readonly IPAM?: { readonly Config?: readonly SubnetConfig[] | null | undefined } | undefined;
}

interface SubnetConfig {
  readonly Subnet?: string | undefined;
  readonly Gateway?: string | undefined;
}

export interface OverlayNetworksOptions {
  readonly client: EngineClient;
  readonly identity: EngineIdentity;
  /** Sets up the bridges and the containers' namespaces. */
  readonly plane: NetworkPlane;
  readonly logger: Logger;
}

/** What a container on cluster networks is created with. */
export interface PreparedNetworks extends TaskNetwork {
  readonly attachments: readonly EngineAttachment[];
}

export class OverlayNetworks implements Networks {
  readonly plane: NetworkPlane;
  readonly #client: EngineClient;
  readonly #identity: EngineIdentity;
  readonly #logger: Logger;
  /** Creations in progress: many tasks of one network are prepared at the same time. */
  readonly #pending = new Map<
    string,
    { readonly subnetKey: string; readonly name: Promise<string> }
  >();
  /** The networks that the engine may have, from the last `prune` and from tasks since. */
  readonly #present = new Set<string>();
  #hasListed = false;
  readonly #prunes = new Set<Promise<void>>();

  constructor({ client, identity, plane, logger }: OverlayNetworksOptions) {
    this.#client = client;
    this.#identity = identity;
    this.plane = plane;
    this.#logger = logger;
  }

  /** The engine is known to have no network of the cluster. */
  get isEmpty(): boolean {
    return this.#hasListed && this.#present.size === 0;
  }

  /**
   * Creates the engine's networks for a task or an attached container. Resolves once a container
   * can be created on them.
   * @throws EngineUnavailableError if the networks are not set up on this host yet
   * @throws TaskRefusedError, EngineResponseError if the engine rejects them
   */
  async prepare(
    task: { readonly taskId: TaskId; readonly networkIds: readonly string[] },
    names: TaskDnsConfig,
    signal: AbortSignal,
  ): Promise<PreparedNetworks> {
    const { attachments, ...dns } = await this.plane.prepare(task, names, signal);
    const prepared: EngineAttachment[] = [];
    for (const attachment of attachments)
      prepared.push({ ...attachment, engineName: await this.#ensureOnce(attachment, signal) });
    return { attachments: prepared, ...dns };
  }

  async prefetch(networkId: string, signal: AbortSignal): Promise<void> {
    try {
      await this.#ensureOnce(await this.plane.declarationOf(networkId, signal), signal);
      // The node may have left the network meanwhile.
      await this.pruneIfNeeded(signal);
    } catch (error) {
      if (!signal.aborted)
        this.#logger.info({ networkId, error }, "cannot create a network in advance");
    }
  }

  /** Serialises the requests for each network, and shares the result among equal ones. */
  async #ensureOnce(declaration: NetworkDeclaration, signal: AbortSignal): Promise<string> {
    const { networkId, subnets } = declaration;
    const subnetKey = subnets.map(({ cidr }) => cidr).join();
    for (;;) {
      const pending = this.#pending.get(networkId);
      if (pending === undefined) break;
      if (pending.subnetKey === subnetKey) return pending.name;
      await pending.name.catch(() => undefined); // reported to its own caller
    }
    const name = this.#ensure(declaration, signal).finally(() => this.#pending.delete(networkId));
    this.#pending.set(networkId, { subnetKey, name });
    return name;
  }

  /** Connects the remaining networks on engines that accept only one at creation. */
  async connect(
    containerId: string,
    attachments: readonly EngineAttachment[],
    api: ApiVersion,
    signal: AbortSignal,
  ): Promise<void> {
    if (api.minor >= ENDPOINTS_SINCE_MINOR) return;
    for (const attachment of attachments.slice(1)) {
      const network = dockerodeOf(this.#client, signal).getNetwork(attachment.engineName);
      const body = { Container: containerId, EndpointConfig: endpointConfig(attachment, api) };
      try {
        await network.connect(body);
      } catch (cause) {
        // An earlier daemon may have connected the container before it was killed.
        if (!(cause instanceof EngineResponseError) || !/already exists/.test(cause.message))
          throw cause;
      }
    }
  }

  /** Removes the networks that this node has no part in any more, unless they are in use. */
  prune(signal: AbortSignal): Promise<void> {
    const pruned = this.#removeUnused(signal).finally(() => this.#prunes.delete(pruned));
    this.#prunes.add(pruned);
    return pruned;
  }

  /** Works as `prune`, without asking the engine if all networks that it had are still wanted. */
  async pruneIfNeeded(signal: AbortSignal): Promise<void> {
    const wanted = this.plane.networkIds();
    if ([...this.#present].some((id) => !wanted.has(id))) await this.prune(signal);
  }

  async #removeUnused(signal: AbortSignal): Promise<void> {
    const wanted = this.plane.networkIds();
    const docker = dockerodeOf(this.#client, signal);
    const found = await docker.listNetworks({ filters: { label: [...ownLabels(this.#identity)] } });
    // A network may have become wanted while the engine was listing them.
    const wantedNow = this.plane.networkIds();
    for (const id of this.#present)
      if (!wanted.has(id) && !wantedNow.has(id)) this.#present.delete(id);
    const foundIds = found.map(({ Labels }) => networkOf(Labels)).filter((id) => id !== undefined);
    for (const id of foundIds) this.#present.add(id);
    this.#hasListed = true;
    for (const { Id, Labels } of found) {
      const networkId = networkOf(Labels);
      if (networkId === undefined || wanted.has(networkId)) continue;
      try {
        await docker.getNetwork(Id).remove();
      } catch (cause) {
        if (!(cause instanceof EngineResponseError)) throw cause;
        this.#logger.debug({ networkId, reason: cause.message }, "network still in use");
      }
    }
  }

  async #ensure(declaration: NetworkDeclaration, signal: AbortSignal): Promise<string> {
    this.#present.add(declaration.networkId);
    const docker = dockerodeOf(this.#client, signal);
    const present = await this.#list(declaration, signal);
    const existing = present.find((network) => isSubnetOf(network, declaration));
    if (existing !== undefined && isUpToDate(existing, declaration)) return existing.Name;
    if (existing !== undefined) {
      try {
        await docker.getNetwork(existing.Id).remove();
      } catch (cause) {
        if (!(cause instanceof EngineResponseError)) throw cause;
        throw new TaskRefusedError(
          `network ${declaration.name} has changed, but this host's engine still uses the old one: ${cause.message}`,
          { cause },
        );
      }
    }
    const taken = new Set(present.filter((network) => network !== existing).map(bridgeOf));
    const bridge = declaration.bridges.find((name) => !taken.has(name));
    if (bridge === undefined)
      throw new TaskRefusedError(
        `no free bridge for the task's subnet of network ${declaration.name}: this host's engine uses all of ${declaration.bridges.join(", ")}`,
      );
    const api = await this.#client.negotiate(signal);
    const body = networkConfig(declaration, bridge, this.#identity, api);
    try {
      await this.#create(body, signal);
    } catch (cause) {
      if (!(cause instanceof EngineResponseError) || !OVERLAPS.test(cause.message)) throw cause;
      // The conflicting network may be one of ours that is not used any more.
      await this.prune(signal);
      // Another caller may be removing it. Its subnet is taken until that has ended.
      await Promise.allSettled(this.#prunes);
      await this.#create(body, signal);
    }
    return engineNetworkName(declaration, bridge);
  }

  async #create(body: NetworkCreateOptions, signal: AbortSignal): Promise<void> {
    try {
      await dockerodeOf(this.#client, signal).createNetwork(body);
      this.plane.reportEngineFirewall(undefined);
    } catch (cause) {
      if (cause instanceof EngineResponseError && FIREWALL_FAILED.test(cause.message))
        this.plane.reportEngineFirewall(cause.message);
      throw cause;
    }
  }

  /** The engine networks on the bridge of this cluster network. */
  async #list(
    { networkId, bridges }: NetworkDeclaration,
    signal: AbortSignal,
  ): Promise<readonly EngineNetwork[]> {
    const filters = { name: [`^skep-${networkId}`] };
    const found = await dockerodeOf(this.#client, signal).listNetworks({ filters });
    const names = new Set(
      bridges.map((bridge) => engineNetworkName({ networkId, bridges }, bridge)),
    );
    return found.filter(({ Name }) => names.has(Name));
  }
}

/** A network attachment with the name of its engine network. */
export interface EngineAttachment extends NetworkAttachment {
  readonly engineName: string;
}

/** The prefix avoids conflicts with users' networks. DNS names of tasks do not end in this name. */
function engineNetworkName(
  { networkId, bridges }: Pick<NetworkDeclaration, "networkId" | "bridges">,
  bridge: string,
): string {
  const at = bridges.indexOf(bridge);
  return at === 0 ? `skep-${networkId}` : `skep-${networkId}-${at + 1}`;
}

function bridgeOf({ Options }: EngineNetwork): string {
  return Options?.[BRIDGE_OPTION] ?? "";
}

function networkConfig(
  declaration: NetworkDeclaration,
  bridge: string,
  identity: EngineIdentity,
  api: ApiVersion,
): NetworkCreateOptions {
  const { subnets } = declaration;
  return {
    Name: engineNetworkName(declaration, bridge),
    CheckDuplicate: true,
    Driver: "bridge",
    Internal: declaration.exit === "closed",
    EnableIPv6: subnets.some(({ cidr }) => isIpv6(cidr)),
    IPAM: {
      Driver: "default",
      Config: subnets.map(({ cidr, gateway }) => {
        return { Subnet: cidr, Gateway: gateway, IPRange: hostRange(gateway) };
      }),
    },
    Options: {
      [BRIDGE_OPTION]: bridge,
      [MTU_OPTION]: String(declaration.mtu),
      "com.docker.network.bridge.inhibit_ipv4": "true",
      // Engines from 28.0 would announce the MAC address that we replace for attached containers.
      "com.docker.network.advertise_addr_nmsgs": "0",
      // Otherwise the engine drops the packets for the ports that Skep publishes, and with its nftables
      // backend no other rule can undo that. Skep's own rules isolate the network.
      ...(api.minor >= UNPROTECTED_SINCE_MINOR &&
        declaration.exit === "open" && {
          "com.docker.network.bridge.gateway_mode_ipv4": "nat-unprotected",
        }),
      // The engine's masquerading rule excludes the bridge by name. Under an alternative name it
      // would also translate traffic that stays on the network.
      ...(bridge !== declaration.bridges[0] && {
        "com.docker.network.bridge.enable_ip_masquerade": "false",
      }),
    },
    Labels: networkLabels(declaration, identity),
  };
}

function hostRange(gateway: string): string {
  return `${gateway}/${isIpv6(gateway) ? 128 : 32}`;
}

function isSubnetOf({ IPAM }: EngineNetwork, { subnets }: NetworkDeclaration): boolean {
  return (IPAM?.Config ?? []).some(({ Subnet }) => subnets.some(({ cidr }) => cidr === Subnet));
}

function isUpToDate(present: EngineNetwork, wanted: NetworkDeclaration): boolean {
  const { Options, IPAM, Internal = false } = present;
  const subnets = (IPAM?.Config ?? []).map(({ Subnet, Gateway }) => `${Subnet} ${Gateway}`);
  return (
    Internal === (wanted.exit === "closed") &&
    wanted.bridges.includes(bridgeOf(present)) &&
    Options?.[MTU_OPTION] === String(wanted.mtu) &&
    subnets.toSorted().join() ===
      wanted.subnets
        .map(({ cidr, gateway }) => `${cidr} ${gateway}`)
        .toSorted()
        .join()
  );
}

/** The part of a container's body that connects it to cluster networks. */
export function configuredNetwork(
  { attachments, engineResolvers, resolvConf }: PreparedNetworks,
  api: ApiVersion,
): ConfiguredNetwork {
  const mode = attachments[0]?.engineName ?? "none";
  const nameservers =
    engineResolvers ?? attachments.flatMap(({ subnets }) => subnets.map(({ gateway }) => gateway));
  const endpoints = endpointsConfig(attachments, api);
  return { mode, resolvConf, nameservers, attachments, endpoints };
}

/** The network fields of a container's body: all networks, or only the first on older engines. */
function endpointsConfig(
  attachments: readonly EngineAttachment[],
  api: ApiVersion,
): ContainerConfig {
  const [first] = attachments;
  if (first === undefined) return {};
  const atCreate = api.minor >= ENDPOINTS_SINCE_MINOR ? attachments : [first];
  return {
    // Newer engines reject the field here; older ones have no other.
    ...(api.minor < ENDPOINTS_SINCE_MINOR && { MacAddress: first.mac }),
    NetworkingConfig: {
      EndpointsConfig: Object.fromEntries(
        atCreate.map((attachment) => [attachment.engineName, endpointConfig(attachment, api)]),
      ),
    },
  };
}

function endpointConfig({ addresses, mac }: NetworkAttachment, api: ApiVersion): ContainerConfig {
  return {
    IPAMConfig: staticAddresses(addresses),
    ...(api.minor >= ENDPOINTS_SINCE_MINOR && { MacAddress: mac }),
  };
}
