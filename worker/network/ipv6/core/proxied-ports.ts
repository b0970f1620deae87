/**
 * The routing mesh forwards IPv4, so a proxy (`../ipv6-proxy.ts`) accepts IPv6 clients and connects them
 * to the same port on IPv4. This file decides on which ports and addresses the proxy listens.
 */
import { canonicalAddress } from "../../../../shared/model/ip-address.js";
import { type IngressPort, isIpv6 } from "../../../../shared/model/node-networks.js";

/**
 * The proxy connects to the published port on this address. It is not 127.0.0.1, where a port that
 * has just lost its last task could lead to a program that is meant for the host alone.
 */
export const PROXY_TARGET = "127.0.6.4";

const EVERY_ADDRESS = "::";

export interface ProxiedPort {
  readonly protocol: "tcp" | "udp";
  readonly port: number;
  /** `::` stands for every IPv6 address of the host. */
  readonly address: string;
}

/** An IPv6 address of this host. */
export interface HostAddress {
  readonly address: string;
  readonly isLinkLocal: boolean;
}

/** Lists where a published port should answer on IPv6. SCTP is left out: Node.js has no sockets for it. */
export function proxiedPorts({
  hostAddresses,
  protocol,
  publishedPort: port,
}: Pick<IngressPort, "hostAddresses" | "protocol" | "publishedPort">): ProxiedPort[] {
  if (protocol === "sctp") return [];
  const bound = hostAddresses?.filter(isIpv6).map(canonicalAddress) ?? [EVERY_ADDRESS];
  const addresses = bound.includes(EVERY_ADDRESS) ? [EVERY_ADDRESS] : bound;
  return addresses.map((address) => ({ protocol, port, address }));
}

/**
 * The sockets that a host needs; none if it has no IPv6. UDP has a socket for each address, because
 * a socket on `::` may answer from another address than the client asked. Link-local addresses get
 * no socket, because the host has such an address for the network device of every container.
 */
export function listenersFor(
  ports: readonly ProxiedPort[],
  host: readonly HostAddress[],
): ProxiedPort[] {
  if (host.length === 0) return [];
  const own = host.filter(({ isLinkLocal }) => !isLinkLocal).map(({ address }) => address);
  const listeners: ProxiedPort[] = [];
  for (const port of ports) {
    if (port.address !== EVERY_ADDRESS) {
      if (own.includes(port.address)) listeners.push(port);
    } else if (port.protocol === "tcp") {
      listeners.push(port);
    } else {
      listeners.push(...own.map((address) => ({ ...port, address })));
    }
  }
  return listeners;
}
