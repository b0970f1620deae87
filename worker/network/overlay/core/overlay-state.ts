/**
 * The desired state of the overlays in the host's kernel: for each network a bridge with this
 * node's gateway addresses and a VXLAN device on it, and for each remote address a static FDB and
 * neighbour entry. There is no learning, no flooding and no ARP between hosts.
 */
import {
  isIpv6,
  type NodeNetworks,
  type OverlayNetwork,
} from "../../../../shared/model/node-networks.js";
import {
  ALIAS_PREFIX,
  bridgeAltNames,
  bridgeName,
  vxlanName,
} from "../../kernel/core/link-names.js";
import {
  type BridgeLink,
  type DeviceEntries,
  ENCRYPTED_SOURCE_PORT,
  type Entries,
  type OverlayState,
  type TunnelLink,
} from "../../kernel/core/parse-overlay.js";

export const NO_OVERLAY: OverlayState = {
  bridges: new Map(),
  tunnels: new Map(),
  forwarding: new Map(),
  neighbours: new Map(),
  conflictingBridges: [],
};

/** VXLAN encapsulation: outer IP, UDP (8), VXLAN (8), inner Ethernet (14); RFC 7348. */
const OVERHEAD_BYTES = { ipv4: 50, ipv6: 70 } as const;
/**
 * ESP with AES-GCM: header (8), initialization vector (8), padding (up to 3), trailer (2), integrity
 * check value (16); RFC 4303 and 4106.
 */
export const ESP_OVERHEAD_BYTES = 37;

/** @param underlayMtu of the device with the underlay address */
export function desiredOverlay(node: NodeNetworks, underlayMtu: number): OverlayState {
  const bridges = new Map<string, BridgeLink>();
  const tunnels = new Map<string, TunnelLink>();
  const forwarding = new Map<string, Entries>();
  const neighbours = new Map<string, Entries>();
  for (const network of node.networks) {
    const bridge = bridgeName(network);
    const device = vxlanName(network);
    const mtu = overlayMtu(network, node, underlayMtu);
    const alias = `${ALIAS_PREFIX}${network.networkId}`;
    const addresses = network.subnets.map(
      ({ cidr, gateway }) => `${gateway}/${cidr.split("/")[1] ?? ""}`,
    );
    const routes = network.subnets.map(({ cidr }) => cidr);
    const altNames = bridgeAltNames(network).toSorted();
    const mac = network.gatewayMac;
    bridges.set(bridge, { mac, mtu, addresses, routes, altNames, alias, isUp: true });
    tunnels.set(device, {
      vni: network.vni,
      local: node.underlay.address,
      port: node.underlay.port,
      sourcePort: network.encryption === undefined ? 0 : ENCRYPTED_SOURCE_PORT,
      mode: "static",
      bridge,
      mtu,
      alias,
      isUp: true,
    });
    const elsewhere = entriesOf(network);
    forwarding.set(device, elsewhere.hosts);
    neighbours.set(device, elsewhere.macs);
  }
  return { bridges, tunnels, forwarding, neighbours, conflictingBridges: [] };
}

/**
 * What any path between two hosts carries. An interface may have more, as on EC2, where only the
 * path within a network does.
 */
const USUAL_PATH_MTU = 1_500;

/** @param network `mtu`: of the path between the hosts, as in Docker */
export function overlayMtu(
  network: Pick<OverlayNetwork, "mtu" | "encryption" | "createdWith">,
  { underlay }: Pick<NodeNetworks, "underlay">,
  underlayMtu: number,
): number {
  const vxlan = isIpv6(underlay.address) ? OVERHEAD_BYTES.ipv6 : OVERHEAD_BYTES.ipv4;
  const createdWith = network.createdWith ?? (network.encryption === undefined ? "off" : "on");
  const esp = createdWith === "on" ? ESP_OVERHEAD_BYTES : 0;
  return Math.min(network.mtu ?? USUAL_PATH_MTU, underlayMtu) - vxlan - esp;
}

/**
 * Running containers keep the MTU of their start, and a bridge drops what exceeds its own. So an
 * existing network keeps a larger MTU, which takes effect when the host starts again.
 * @param limit the largest MTU that the underlay permits
 */
export function keepMtus(present: OverlayState, wanted: OverlayState, limit: number): OverlayState {
  const kept = <Link extends BridgeLink | TunnelLink>(
    links: ReadonlyMap<string, Link>,
    before: ReadonlyMap<string, BridgeLink | TunnelLink>,
  ): ReadonlyMap<string, Link> =>
    new Map(
      [...links].map(([name, link]) => {
        const { alias, mtu } = before.get(name) ?? link;
        return [
          name,
          alias === link.alias && mtu > link.mtu && mtu <= limit ? { ...link, mtu } : link,
        ];
      }),
    );
  return {
    ...wanted,
    bridges: kept(wanted.bridges, present.bridges),
    tunnels: kept(wanted.tunnels, present.tunnels),
  };
}

/** After a boot, the engine creates the bridges of its networks again, without the alias that marks them as ours. */
export function withOwnBridges(
  present: OverlayState,
  networks: readonly OverlayNetwork[],
): OverlayState {
  const bridges = new Map(present.bridges);
  for (const network of networks) {
    const name = bridgeName(network);
    const link = bridges.get(name);
    if (link?.alias === "") bridges.set(name, { ...link, alias: ALIAS_PREFIX });
  }
  return { ...present, bridges };
}

/** Endpoints on nodes that are not peers are unreachable and left out. */
function entriesOf({ peers, endpoints }: OverlayNetwork): {
  /** MAC address to remote host. */
  readonly hosts: Entries;
  /** IP address to MAC address. */
  readonly macs: Entries;
} {
  const hosts = new Map<string, string>();
  const macs = new Map<string, string>();
  const underlays = new Map<string, string>();
  for (const { nodeId, underlay, gatewayMac, gateways } of peers) {
    underlays.set(nodeId, underlay);
    hosts.set(gatewayMac, underlay);
    for (const gateway of gateways) macs.set(gateway, gatewayMac);
  }
  for (const { nodeId, mac, addresses } of endpoints) {
    const host = underlays.get(nodeId);
    if (host === undefined) continue;
    hosts.set(mac, host);
    for (const address of addresses) macs.set(address, mac);
  }
  return { hosts, macs };
}

/** Lines for `ip -batch` and `bridge -batch`, to be run in the order of the fields. */
export interface OverlayBatches {
  readonly links: readonly string[];
  readonly forwarding: readonly string[];
  readonly neighbours: readonly string[];
}

/** Idempotent: empty if both states are equal. */
export function diffOverlay(present: OverlayState, wanted: OverlayState): OverlayBatches {
  const kept = keptDevices(present, wanted);
  const forwarding = changeEntries(present.forwarding, wanted.forwarding, kept, {
    put: (device, mac, host) => `fdb replace ${mac} dev ${device} dst ${host} self static`,
    // The bridge remembers for minutes that the address is behind the tunnel, where packets to its
    // next owner on this host would get lost. The entry is written first, because it may not exist.
    drop: (device, mac, host) => [
      `fdb del ${mac} dev ${device} dst ${host} self`,
      `fdb replace ${mac} dev ${device} master static`,
      `fdb del ${mac} dev ${device} master`,
    ],
  });
  const neighbours = changeEntries(present.neighbours, wanted.neighbours, kept, {
    put: (device, address, mac) =>
      `neigh replace ${address} lladdr ${mac} dev ${device} nud permanent`,
    drop: (device, address) => [`neigh del ${address} dev ${device}`],
  });
  return { links: changeLinks(present, wanted), forwarding, neighbours };
}

/** Devices that are not recreated. Deleting a device deletes its entries. */
function keptDevices(present: OverlayState, wanted: OverlayState): ReadonlySet<string> {
  const kept = [...present.tunnels].filter(([name, tunnel]) => {
    const after = wanted.tunnels.get(name);
    return after !== undefined && isSameTunnel(tunnel, after);
  });
  return new Set(kept.map(([name]) => name));
}

interface EntryCommands {
  readonly put: (device: string, key: string, value: string) => string;
  readonly drop: (device: string, key: string, value: string) => readonly string[];
}

function changeEntries(
  present: DeviceEntries,
  wanted: DeviceEntries,
  kept: ReadonlySet<string>,
  { put, drop }: EntryCommands,
): string[] {
  const lines: string[] = [];
  for (const [device, entries] of wanted) {
    const there = (kept.has(device) ? present.get(device) : undefined) ?? NO_ENTRIES;
    for (const [key, value] of there)
      if (!entries.has(key)) lines.push(...drop(device, key, value));
    for (const [key, value] of entries) {
      if (there.get(key) !== value) lines.push(put(device, key, value));
    }
  }
  return lines;
}

const NO_ENTRIES: Entries = new Map();

function changeLinks(present: OverlayState, wanted: OverlayState): string[] {
  // The alias marks our devices; a name alone may be anyone's.
  const gone = [...present.tunnels, ...present.bridges]
    .filter(([, { alias }]) => alias.startsWith(ALIAS_PREFIX))
    .map(([name]) => name)
    .filter((name) => !wanted.tunnels.has(name) && !wanted.bridges.has(name));
  return [
    ...gone.map((name) => `link delete ${name}`),
    ...conflictingBridges(present, wanted).map((name) => `link delete ${name}`),
    ...[...wanted.bridges].flatMap(([name, link]) =>
      changeBridge(name, present.bridges.get(name), link),
    ),
    ...[...wanted.tunnels].flatMap(([name, link]) =>
      changeTunnel(name, present.tunnels.get(name), link),
    ),
  ];
}

/** Bridges that Docker created at boot under the name of a missing altname. */
function conflictingBridges(
  { conflictingBridges: candidates }: OverlayState,
  { bridges }: OverlayState,
): string[] {
  const names = new Set([...bridges.values()].flatMap(({ altNames }) => altNames));
  return candidates.filter((name) => names.has(name));
}

function changeBridge(name: string, present: BridgeLink | undefined, wanted: BridgeLink): string[] {
  const lines: string[] = [];
  if (present === undefined) lines.push(`link add ${name} type bridge`);
  if (present?.alias !== wanted.alias) lines.push(`link set ${name} alias "${wanted.alias}"`);
  if (present?.mac !== wanted.mac) lines.push(`link set ${name} address ${wanted.mac}`);
  // A bridge that has no explicit MTU takes the smallest MTU of its ports.
  if (present?.mtu !== wanted.mtu) lines.push(`link set ${name} mtu ${wanted.mtu}`);
  if (present?.isUp !== true) lines.push(`link set ${name} up`);
  for (const further of present?.altNames ?? []) {
    if (!wanted.altNames.includes(further))
      lines.push(`link property del dev ${name} altname ${further}`);
  }
  for (const further of wanted.altNames) {
    if (!present?.altNames.includes(further))
      lines.push(`link property add dev ${name} altname ${further}`);
  }
  for (const address of wanted.addresses) {
    if (present?.addresses.includes(address)) continue;
    // The managers allocate unique addresses, so duplicate address detection would only add a
    // second.
    const flags = isIpv6(address) ? " nodad" : "";
    lines.push(`address replace ${address} dev ${name}${flags}`);
  }
  for (const address of present?.addresses ?? []) {
    if (!wanted.addresses.includes(address)) lines.push(`address delete ${address} dev ${name}`);
  }
  for (const subnet of wanted.routes) {
    if (present?.routes.includes(subnet)) continue;
    const manner = isIpv6(subnet) ? "metric 256" : "scope link";
    lines.push(`route replace ${subnet} dev ${name} proto kernel ${manner}`);
  }
  return lines;
}

function changeTunnel(name: string, present: TunnelLink | undefined, wanted: TunnelLink): string[] {
  const lines: string[] = [];
  const { vni, local, port, sourcePort, bridge, mtu, alias } = wanted;
  const isSame = isSameTunnel(present, wanted);
  if (present !== undefined && !isSame) lines.push(`link delete ${name}`);
  const there = isSame ? present : undefined;
  if (there === undefined) {
    const source = sourcePort === 0 ? "" : ` srcport ${sourcePort} ${sourcePort + 1}`;
    lines.push(
      `link add ${name} type vxlan id ${vni} dstport ${port}${source} local ${local} nolearning proxy`,
    );
  }
  if (there?.alias !== alias) lines.push(`link set ${name} alias "${alias}"`);
  if (there?.mtu !== mtu) lines.push(`link set ${name} mtu ${mtu}`);
  if (there?.bridge !== bridge) lines.push(`link set ${name} master ${bridge}`);
  if (there?.isUp !== true) lines.push(`link set ${name} up`);
  return lines;
}

/** These properties cannot be changed after creation. */
function isSameTunnel(present: TunnelLink | undefined, wanted: TunnelLink): boolean {
  return (
    present?.vni === wanted.vni &&
    present.local === wanted.local &&
    present.port === wanted.port &&
    present.sourcePort === wanted.sourcePort &&
    present.mode === wanted.mode
  );
}
