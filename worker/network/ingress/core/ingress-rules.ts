/**
 * nftables tables of the host's own network namespace: published ports (the routing mesh) and the
 * isolation of overlay networks.
 *
 * A verdict map finds a port's chain in one lookup; in the chain, a counter balances over the
 * backends round-robin. Replies must return through the node that received the request, so requests
 * are masqueraded with this node's ingress address. The exception are ports that keep the client's
 * address and are served by tasks of this node only.
 */
import type { NodeId } from "../../../../shared/model/ids.js";
import {
  type IngressPort,
  isIpv6,
  type NodeNetworks,
  type OverlayNetwork,
  requiresEncryption,
  type Underlay,
} from "../../../../shared/model/node-networks.js";
import { portKey } from "../../../../shared/model/port-key.js";
import { PORT_PROTOCOLS, type PortProtocol } from "../../../../shared/model/task.js";
import { GATEWAY_PORT } from "../../dns/core/dns-state.js";
import { proxiedPorts, PROXY_TARGET } from "../../ipv6/core/proxied-ports.js";
import { bridgeName } from "../../kernel/core/link-names.js";
import type { NftChain, NftSet, NftTable } from "../../kernel/core/nft-table.js";
import { type MtuOf, segmentSizeChains } from "./segment-size.js";

export const HOST_TABLE = "skep";

const PORT_KEY = "type inet_proto . inet_service : verdict";

/** The protocols as nft lists them (IANA, Protocol Numbers). */
const PROTOCOL_NUMBERS: Readonly<Record<PortProtocol, number>> = { tcp: 6, udp: 17, sctp: 132 };

/** This comes before Docker's filter chain at priority 0, which might accept what is dropped here. */
const FORWARD_HOOK = "type filter hook forward priority -1; policy accept;";
/**
 * Between networks, and from outside into one, hosts forward only replies and traffic of published
 * ports. Docker enforces this only for its own networks and with its firewall in the default state,
 * and it has no network where no task of it runs.
 */
const ISOLATION = [
  "ct state established,related return",
  "ct status dnat return",
  "iifname . oifname @wires return",
  "oifname @overlays drop",
];

/** This comes before Docker's DNAT chain at -100. */
const DNAT_HOOKS = "priority -110; policy accept;";
/** This follows the source NAT of Docker and of the user at 100, which takes precedence. */
const OUTBOUND_HOOK = "type nat hook postrouting priority 110; policy accept;";
const DNS_PORT = 53;
/** The VNI of a VXLAN packet: the 24 bits that begin 96 bits after the start of its UDP header. */
const VNI = "@th,96,24";
/** The lowest VNI of a cluster that was created with release 0.1.0. */
const VNI_MIN = 4096;

/** @param ownPorts of `skepd`, such as `2377/tcp`: a stored service may still publish one */
export function hostTable(
  node: NodeNetworks,
  nodeId: NodeId,
  ownPorts: readonly string[] = [],
  mtuOf: MtuOf = () => undefined,
): NftTable {
  const ports = servedPorts(node, nodeId, ownPorts);
  const ingress = node.networks.filter(({ kind }) => kind === "ingress");
  return {
    family: "ip",
    name: HOST_TABLE,
    sets: new Map<string, NftSet>([
      ["ports", { kind: "map", definition: PORT_KEY, elements: verdicts(ports) }],
      ...PORT_PROTOCOLS.map((name) => [keptSet(name), keptPorts(ports, name)] as const),
      ["gateways", addressSet(node.networks.flatMap(gatewaysOf))],
      ["ingress_bridges", plainSet("type ifname", ingress.map(bridgeName))],
      [
        "inside",
        plainSet("type ipv4_addr; flags interval", ["127.0.0.0/8", ...ingress.flatMap(cidrsOf)]),
      ],
      ["overlays", plainSet("type ifname", node.networks.map(bridgeName))],
      ["wires", plainSet("type ifname . ifname", node.networks.map(sameBridge))],
      ["peers", addressSet(peersOf(node.networks))],
    ]),
    chains: new Map<string, NftChain>([
      ...ports.map((port) => [chainOf(port), { hook: "", rules: portRules(port) }] as const),
      ["published", { hook: "", rules: DNAT_PUBLISHED }],
      ["prerouting", { hook: `type nat hook prerouting ${DNAT_HOOKS}`, rules: ["jump published"] }],
      ["output", { hook: `type nat hook output ${DNAT_HOOKS}`, rules: OUTPUT }],
      [
        "postrouting",
        {
          hook: "type nat hook postrouting priority 90; policy accept;",
          rules: MASQUERADE,
        },
      ],
      ["outbound", { hook: OUTBOUND_HOOK, rules: node.networks.flatMap(masqueradeRules) }],
      [
        "guard",
        {
          hook: "type filter hook prerouting priority -300; policy accept;",
          rules: [DROP_MARTIAN_LOOPBACK],
        },
      ],
      ...vxlanChains("ip", node),
      ...segmentSizeChains(node, mtuOf),
      ["forward", { hook: FORWARD_HOOK, rules: [...vxlanForwardRules("ip", node), ...ISOLATION] }],
    ]),
  };
}

/**
 * DNS queries to the gateways reach our server, whatever else uses port 53: a published port, a
 * container of Docker's, or a server on all addresses of the host.
 */
function dnsRedirect(family: NftTable["family"]): string {
  const query = `meta l4proto { tcp, udp } th dport ${DNS_PORT}`;
  return `${family} daddr @gateways ${query} redirect to :${GATEWAY_PORT}`;
}

const DNAT_PUBLISHED = [
  dnsRedirect("ip"),
  "fib daddr type local meta l4proto . th dport vmap @ports",
];

/** The IPv6 proxy reaches tasks only, and never a program of the host on the same port. */
const OUTPUT = ["jump published", `ip daddr ${PROXY_TARGET} reject`];

/**
 * Masquerades what comes from outside the ingress network through DNAT: the host's own requests and
 * requests from the ingress network would lose their replies otherwise.
 */
const MASQUERADE = [
  ...PORT_PROTOCOLS.map(
    (name) =>
      `oifname @ingress_bridges ct status dnat ip saddr != @inside meta l4proto ${name} ct original proto-dst @${keptSet(name)} return`,
  ),
  "oifname @ingress_bridges ct status dnat masquerade",
];

/**
 * `route_localnet` is on for the host's own requests, so loopback addresses from outside must be
 * dropped. Every packet passes here, so the rarest condition comes first.
 */
const DROP_MARTIAN_LOOPBACK = 'ip daddr 127.0.0.0/8 iifname != "lo" drop';

/**
 * VXLAN frames of our networks are accepted from nodes of this cluster only, and those of encrypted
 * networks only encrypted. Empty if the hosts send them over the other family.
 */
function vxlanChains(family: NftTable["family"], node: NodeNetworks): [string, NftChain][] {
  if (!isUnderlay(family, node)) return [];
  const { networks, underlay } = node;
  const encrypted = encryptedVnis(node);
  const inputRules = [
    ...(networks.length === 0
      ? []
      : [`${vxlanMatch(underlay, networks)} ${family} saddr != @peers drop`]),
    ...encrypted.map((match) => `${match} meta ipsec missing drop`),
  ];
  return [
    ["input", { hook: "type filter hook input priority -1; policy accept;", rules: inputRules }],
    ...encrypted.map((match): [string, NftChain] => [
      "encrypted",
      {
        hook: "type filter hook output priority -1; policy accept;",
        rules: [`${match} rt ipsec missing drop`],
      },
    ]),
  ];
}

function isUnderlay(family: NftTable["family"], { underlay }: NodeNetworks): boolean {
  return isIpv6(underlay.address) === (family === "ip6");
}

/** Matches packets of the networks that require encryption; none if there are no such networks. */
function encryptedVnis({
  networks,
  underlay,
}: Pick<NodeNetworks, "networks" | "underlay">): string[] {
  const encrypted = networks.filter(requiresEncryption);
  return encrypted.length === 0 ? [] : [vxlanMatch(underlay, encrypted)];
}

function vxlanMatch({ port }: Underlay, networks: readonly OverlayNetwork[]): string {
  const vnis = networks.map(({ vni }) => vni).toSorted((a, b) => a - b);
  return `udp dport ${port} ${VNI} { ${vnis.join(", ")} }`;
}

/** IPv6 has network isolation only: a proxy answers on the published ports. */
export function hostTable6(node: NodeNetworks): NftTable {
  const { networks } = node;
  return {
    family: "ip6",
    name: HOST_TABLE,
    sets: new Map([
      ["overlays", plainSet("type ifname", networks.map(bridgeName))],
      ["wires", plainSet("type ifname . ifname", networks.map(sameBridge))],
      ["gateways", plainSet("type ipv6_addr", networks.flatMap(gatewaysOf).filter(isIpv6))],
      ["peers", plainSet("type ipv6_addr", peersOf(networks).filter(isIpv6))],
    ]),
    chains: new Map<string, NftChain>([
      ...vxlanChains("ip6", node),
      ["forward", { hook: FORWARD_HOOK, rules: [...vxlanForwardRules("ip6", node), ...ISOLATION] }],
      [
        "prerouting",
        { hook: `type nat hook prerouting ${DNAT_HOOKS}`, rules: [dnsRedirect("ip6")] },
      ],
    ]),
  };
}

/** Stops a container from sending VXLAN frames for another network with this host's address. */
function vxlanForwardRules(family: NftTable["family"], node: NodeNetworks): string[] {
  if (!isUnderlay(family, node)) return [];
  const { port } = node.underlay;
  return [`udp dport ${port} ${VNI} >= ${VNI_MIN} ${family} daddr @peers drop`];
}

function peersOf(networks: readonly OverlayNetwork[]): string[] {
  return networks.flatMap(({ peers }) => peers.map(({ underlay }) => underlay));
}

/** Traffic within one network, which passes these rules if `bridge-nf-call-iptables` is on. */
function sameBridge(network: OverlayNetwork): string {
  return `${bridgeName(network)} . ${bridgeName(network)}`;
}

/** Docker masquerades only the first subnet of a network, and nothing once its rules are lost. */
function masqueradeRules(network: OverlayNetwork): string[] {
  const cidrs = cidrsOf(network);
  if (network.exit === "closed" || cidrs.length === 0) return [];
  return [`ip saddr { ${cidrs.join(", ")} } oifname != "${bridgeName(network)}" masquerade`];
}

function gatewaysOf({ subnets }: OverlayNetwork): string[] {
  return subnets.map(({ gateway }) => gateway);
}

function cidrsOf({ subnets }: OverlayNetwork): string[] {
  return subnets.map(({ cidr }) => cidr).filter((cidr) => !isIpv6(cidr));
}

/** A published port as served by this node. */
interface ServedPort extends Omit<IngressPort, "backends" | "spread"> {
  readonly addresses: readonly string[];
  /** `kept`: only tasks of this node serve the port, so replies pass here without masquerading. */
  readonly client: "kept" | "masqueraded";
}

/** A port without backends is left out, so that the host itself refuses connections. */
export function servedPorts(
  node: NodeNetworks,
  nodeId: NodeId,
  ownPorts: readonly string[],
): ServedPort[] {
  const reserved = new Set([...ownPorts, portKey(node.underlay.port, "udp")]);
  return node.ports
    .filter(({ protocol, publishedPort }) => !reserved.has(portKey(publishedPort, protocol)))
    .map((port) => servedPort(port, nodeId))
    .filter((port) => port.addresses.length > 0);
}

function servedPort(port: IngressPort, nodeId: NodeId): ServedPort {
  const usable = port.backends.filter(({ address }) => !isIpv6(address));
  const own = usable.filter((backend) => backend.nodeId === nodeId);
  const isKept = port.spread === "local" && own.length > 0;
  const addresses = (isKept ? own : usable).map(({ address }) => address).toSorted();
  return { ...port, addresses, client: isKept ? "kept" : "masqueraded" };
}

function portRules(port: ServedPort): string[] {
  const { protocol, targetPort, addresses, hostAddresses } = port;
  const choices = addresses.map((address, i) => `${i} : ${address}`).join(", ");
  const target =
    addresses.length === 1
      ? addresses.join()
      : `numgen inc mod ${addresses.length} map { ${choices} }`;
  const dnat = `meta l4proto ${protocol} dnat to ${target} : ${targetPort}`;
  if (hostAddresses === undefined || hostAddresses.includes("0.0.0.0")) return [dnat];
  const hosts = hostAddresses.filter((host) => !isIpv6(host));
  if (proxiedPorts(port).length > 0) hosts.push(PROXY_TARGET);
  return hosts.map((host) => `ip daddr ${host} ${dnat}`);
}

function verdicts(ports: readonly ServedPort[]): Map<string, string> {
  return new Map(
    ports.map((port) => [
      `${PROTOCOL_NUMBERS[port.protocol]} . ${port.publishedPort}`,
      `goto ${chainOf(port)}`,
    ]),
  );
}

function keptPorts(ports: readonly ServedPort[], protocol: PortProtocol): NftSet {
  const kept = ports.filter((port) => port.protocol === protocol && port.client === "kept");
  return plainSet(
    "type inet_service",
    kept.map(({ publishedPort }) => String(publishedPort)),
  );
}

function keptSet(protocol: PortProtocol): string {
  return `kept_${protocol}`;
}

function chainOf({ protocol, publishedPort }: ServedPort): string {
  return `${protocol}_${publishedPort}`;
}

function addressSet(addresses: readonly string[]): NftSet {
  return plainSet(
    "type ipv4_addr",
    addresses.filter((address) => !isIpv6(address)),
  );
}

function plainSet(definition: string, keys: readonly string[]): NftSet {
  return { kind: "set", definition, elements: new Map(keys.toSorted().map((key) => [key, ""])) };
}

/**
 * A backend that no longer takes new connections of a published UDP port, whose existing flows must
 * be deleted.
 */
export interface RemovedPortBackend {
  readonly publishedPort: number;
  readonly backend: string;
}

export function removedPortBackends(
  before: readonly IngressPort[],
  after: readonly IngressPort[],
): RemovedPortBackend[] {
  const now = udpPairs(after);
  return [...udpPairs(before)].filter(([key]) => !now.has(key)).map(([, pair]) => pair);
}

function udpPairs(ports: readonly IngressPort[]): Map<string, RemovedPortBackend> {
  const udp = ports.filter(({ protocol }) => protocol === "udp");
  return new Map(
    udp.flatMap(({ publishedPort, backends }) =>
      backends.map(({ address }) => [
        `${publishedPort} ${address}`,
        { publishedPort, backend: address },
      ]),
    ),
  );
}
