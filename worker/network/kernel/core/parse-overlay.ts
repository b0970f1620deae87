/**
 * Parses the output of `ip -json` and `bridge -json` into an overlay state. Only devices with our
 * name pattern and kind are included.
 */
import { LINK_NAME } from "../../../../shared/model/interface-names.js";
import { BRIDGE_ALT_NAME } from "./link-names.js";

export interface OverlayState {
  readonly bridges: ReadonlyMap<string, BridgeLink>;
  readonly tunnels: ReadonlyMap<string, TunnelLink>;
  /** FDB: MAC address to the remote host (VTEP). */
  readonly forwarding: DeviceEntries;
  /** Neighbour entries: IP address to MAC address. */
  readonly neighbours: DeviceEntries;
  /** Separate bridges whose names match the pattern of our altnames. */
  readonly conflictingBridges: readonly string[];
}

/** Keyed by device: there are tens of thousands of entries, compared on every change. */
export type DeviceEntries = ReadonlyMap<string, Entries>;

export type Entries = ReadonlyMap<string, string>;

export interface BridgeLink {
  readonly mac: string;
  readonly mtu: number;
  /** The addresses, with prefix length. */
  readonly addresses: readonly string[];
  /** Subnets routed to the bridge. The kernel adds a route with each address. */
  readonly routes: readonly string[];
  /** The names are sorted. */
  readonly altNames: readonly string[];
  readonly alias: string;
  readonly isUp: boolean;
}

export interface TunnelLink {
  readonly vni: number;
  readonly local: string;
  readonly port: number;
  /** 0: chosen by the kernel for each flow. */
  readonly sourcePort: number;
  /** `static`: no learning, and the device answers ARP from its neighbour entries (`proxy`). */
  readonly mode: "static" | "other";
  readonly bridge: string;
  readonly mtu: number;
  readonly alias: string;
  readonly isUp: boolean;
}

/**
 * VXLAN packets of encrypted networks leave from this port, by which the kernel's IPsec policies
 * recognize them. The kernel chooses no source port below 1024.
 */
export const ENCRYPTED_SOURCE_PORT = 478;

/** Parsed output of these commands. */
export interface OverlayListing {
  /** `ip -details -json address show` */
  readonly links: readonly IpLink[];
  /** `bridge -json fdb show` */
  readonly forwarding: readonly FdbEntry[];
  /** `ip -json neighbour show nud permanent` */
  readonly neighbours: readonly NeighbourEntry[];
  /** `ip -json route show`, and `ip -6` if a network has an IPv6 subnet */
  readonly routes: readonly IpRoute[];
}

export interface IpLink {
  readonly ifname: string;
  readonly ifindex: number;
  /** The index of a veth's peer, which may be in another namespace. */
  readonly link_index?: number;
  readonly address?: string;
  readonly mtu: number;
  readonly master?: string;
  readonly ifalias?: string;
  readonly altnames?: readonly string[];
  readonly flags: readonly string[];
  readonly linkinfo?: {
    readonly info_kind?: string;
    readonly info_data?: ShownTunnel;
    readonly info_slave_data?: { readonly hairpin?: boolean };
  };
  readonly addr_info?: readonly ShownAddress[];
}

interface ShownTunnel {
  readonly id?: number;
  readonly local?: string;
  readonly local6?: string;
  readonly port?: number;
  /** The upper end is excluded; both are 0 by default. */
  readonly port_range?: { readonly low: number; readonly high: number };
  readonly learning?: boolean;
  readonly proxy?: boolean;
}

interface ShownAddress {
  readonly family: string;
  readonly local?: string;
  readonly prefixlen: number;
  readonly temporary?: boolean;
  readonly scope: string;
}

export interface FdbEntry {
  readonly mac: string;
  readonly ifname?: string;
  readonly dst?: string;
}

export interface NeighbourEntry {
  readonly dst: string;
  readonly dev: string;
  readonly lladdr?: string;
}

export interface IpRoute {
  readonly dst: string;
  readonly dev?: string;
  /** Absent for unicast. */
  readonly type?: string;
}

export function parseOverlay(listing: OverlayListing): OverlayState {
  const { links, forwarding, neighbours, routes } = listing;
  const ours = links.filter(({ ifname }) => LINK_NAME.test(ifname));
  const bridges = ours.filter(({ linkinfo }) => linkinfo?.info_kind === "bridge");
  const tunnels = ours.filter(({ linkinfo }) => linkinfo?.info_kind === "vxlan");
  const conflicting = links.filter(
    ({ ifname, linkinfo }) => BRIDGE_ALT_NAME.test(ifname) && linkinfo?.info_kind === "bridge",
  );
  return {
    bridges: new Map(bridges.map((link) => [link.ifname, bridgeOf(link, routes)])),
    tunnels: new Map(tunnels.map((link) => [link.ifname, tunnelOf(link)])),
    forwarding: byDevice(
      tunnels,
      forwarding
        .filter(({ dst }) => dst !== undefined)
        .map(({ mac, ifname = "", dst = "" }) => [ifname, mac, dst]),
    ),
    neighbours: byDevice(
      tunnels,
      neighbours.map(({ dst, dev, lladdr = "" }) => [dev, dst, lladdr]),
    ),
    conflictingBridges: conflicting.map(({ ifname }) => ifname),
  };
}

function byDevice(
  tunnels: readonly IpLink[],
  entries: readonly (readonly [device: string, key: string, value: string])[],
): DeviceEntries {
  const devices = new Map(tunnels.map(({ ifname }) => [ifname, new Map<string, string>()]));
  for (const [device, key, value] of entries) devices.get(device)?.set(key, value);
  return devices;
}

function bridgeOf(link: IpLink, routes: readonly IpRoute[]): BridgeLink {
  const configured = (link.addr_info ?? []).filter(({ scope }) => scope !== "link");
  return {
    mac: link.address ?? "",
    mtu: link.mtu,
    addresses: configured.map(({ local = "", prefixlen }) => `${local}/${prefixlen}`),
    routes: routes.filter(({ dev }) => dev === link.ifname).map(({ dst }) => dst),
    altNames: (link.altnames ?? []).filter((name) => BRIDGE_ALT_NAME.test(name)).toSorted(),
    alias: link.ifalias ?? "",
    isUp: link.flags.includes("UP"),
  };
}

function tunnelOf(link: IpLink): TunnelLink {
  const shown = link.linkinfo?.info_data ?? {};
  const { id = 0, local, local6, port = 0, port_range: sources, learning, proxy } = shown;
  return {
    vni: id,
    local: local ?? local6 ?? "",
    port,
    sourcePort: sources?.low ?? 0,
    mode: learning === false && proxy === true ? "static" : "other",
    bridge: link.master ?? "",
    mtu: link.mtu,
    alias: link.ifalias ?? "",
    isUp: link.flags.includes("UP"),
  };
}
