/** Chooses the address at which each host is reached, and explains the ports that are blocked. */
import { offsetIn, parseRange, rangeOf } from "../../../shared/model/ip-address.js";

/**
 * Addresses are preferred in this order: private networks, then the shared range of carriers and
 * VPNs (RFC 6598), then all others.
 */
const PREFERRED = [["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"], ["100.64.0.0/10"]];
const LINK_LOCAL = "169.254.0.0/16";

/** Encrypted networks need it beside the ports. */
export const ESP = "IP protocol 50 (ESP)";

export interface InterfaceAddress {
  readonly name: string;
  readonly address: string;
}

export interface ProbedHost {
  readonly label: string;
  /** The addresses that were tried, with the preferred address first. */
  readonly candidates: readonly string[];
}

/**
 * Whether a packet between the hosts with these indexes has arrived. A `port` is like `4789/udp`.
 */
export type Arrived = (path: {
  from: number;
  to: number;
  address: string;
  port: string;
}) => boolean;

/** @param wanted the name of an interface, a subnet, or an address */
export function candidateAddresses(all: readonly InterfaceAddress[], wanted?: string): string[] {
  const isIn = (address: string, cidr: string): boolean =>
    offsetIn(rangeOf(cidr), address) !== undefined;
  const isWanted = ({ address, name }: InterfaceAddress): boolean => {
    if (wanted === undefined) return !isIn(address, LINK_LOCAL);
    return parseRange(wanted) === undefined
      ? [name, address].includes(wanted)
      : isIn(address, wanted);
  };
  const rankOf = (address: string): number => {
    const rank = PREFERRED.findIndex((ranges) => ranges.some((cidr) => isIn(address, cidr)));
    return rank < 0 ? PREFERRED.length : rank;
  };
  return all
    .filter(isWanted)
    .map(({ address }) => address)
    .toSorted((a, b) => rankOf(a) - rankOf(b));
}

/**
 * Each host gets the best address that most others reach on any port. So a single blocked port is
 * reported, and does not move the cluster's traffic from a private network to the internet.
 */
export function evaluateProbes(
  hosts: readonly ProbedHost[],
  ports: readonly string[],
  arrived: Arrived,
): { readonly addresses: readonly string[]; readonly problems: readonly string[] } {
  const sendersTo = (to: number): number[] => [...hosts.keys()].filter((from) => from !== to);
  // A path whose ESP cannot be tested counts as open, so ESP does not choose the address.
  const testedPorts = ports.filter((port) => port !== ESP);
  const addresses = hosts.map(({ candidates }, to) => {
    const reachedBy = (address: string): number =>
      sendersTo(to).filter((from) =>
        testedPorts.some((port) => arrived({ from, to, address, port })),
      ).length;
    return candidates.toSorted((a, b) => reachedBy(b) - reachedBy(a))[0] ?? "";
  });
  const problems = hosts.flatMap(({ candidates, label }, to) =>
    sendersTo(to).flatMap((from) => {
      const address = addresses[to] ?? "";
      const source = addresses[from] ?? "";
      const sender = hosts[from]?.label;
      const blocked = ports.filter((port) => !arrived({ from, to, address, port }));
      if (blocked.length === 0) return [];
      const remedy = `allow ${pronounFor(blocked)} from ${source} in the firewall of ${label}, and in that of your provider`;
      const other =
        blocked.length === ports.length && candidates.length > 1
          ? `; the host's addresses are ${candidates.join(", ")}, and --advertise-addr chooses among them`
          : "";
      return `${sender ?? ""} cannot reach ${label} at ${address} on ${blocked.join(", ")}: ${remedy}${other}`;
    }),
  );
  return { addresses, problems };
}

function pronounFor(blocked: readonly string[]): string {
  if (blocked.includes(ESP)) return "this traffic";
  return blocked.length === 1 ? "this port" : "these ports";
}
