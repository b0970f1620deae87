/** Which TCP connections lead to tasks that are gone, from the listings of `ss` and `conntrack`. */
import type { TaskId } from "../../../../shared/model/ids.js";
import {
  type Endpoint,
  isIpv6,
  type NodeNetworks,
} from "../../../../shared/model/node-networks.js";

export interface GoneAddress {
  readonly networkId: string;
  readonly address: string;
  /** `ended`: its own kernel has usually closed its connections. `stopping`: it is about to. `down`: nothing will. */
  readonly how: "ended" | "stopping" | "down";
  /** Published ports may lead to the address. */
  readonly isIngress: boolean;
  /** A router on this host may be connected to it. */
  readonly isRouted?: true;
}

/**
 * A task that is stopping is still an endpoint, so it keeps its connections.
 * @param before undefined after a restart: what is down may not have been reset yet
 */
export function goneAddresses(
  before: NodeNetworks | undefined,
  after: NodeNetworks,
): GoneAddress[] {
  const gone: GoneAddress[] = [];
  for (const { endpoints, kind, networkId } of after.networks) {
    const now = new Map(
      endpoints.flatMap((endpoint) => endpoint.addresses.map((address) => [address, endpoint])),
    );
    const candidates = before === undefined ? endpoints : liveEndpoints(before, networkId);
    for (const { addresses, routed } of candidates)
      for (const address of addresses) {
        const endpoint = now.get(address);
        if (endpoint !== undefined && endpoint.node !== "down") continue;
        gone.push({
          networkId,
          address,
          how: howGone(endpoint),
          isIngress: kind === "ingress",
          ...(routed && { isRouted: true }),
        });
      }
  }
  return gone;
}

/** Only tasks on the network of an address can be connected to it. The search in a task's namespace takes two programs. */
export function possibleClients(
  { networks }: NodeNetworks,
  gone: readonly GoneAddress[],
): ReadonlySet<TaskId> {
  const networkIds = new Set(gone.map(({ networkId }) => networkId));
  const shared = networks.filter(({ networkId }) => networkIds.has(networkId));
  return new Set(shared.flatMap(({ endpoints }) => endpoints.map(({ taskId }) => taskId)));
}

function howGone(endpoint: Endpoint | undefined): GoneAddress["how"] {
  if (endpoint === undefined) return "ended";
  return endpoint.shutsDown === true ? "stopping" : "down";
}

function liveEndpoints({ networks }: NodeNetworks, networkId: string): Endpoint[] {
  const { endpoints = [] } = networks.find((network) => network.networkId === networkId) ?? {};
  return endpoints.filter(({ node }) => node !== "down");
}

/** A connection whose destination was translated, as its client sees it. */
export interface Flow {
  readonly client: string;
  readonly clientPort: number;
  /** The virtual IP, or the host's address. */
  readonly address: string;
  readonly port: number;
  /** The task that answers. */
  readonly backend: string;
}

/** The states of conntrack in which a client still waits for the task. */
export const OPEN_STATES = ["SYN_SENT", "ESTABLISHED"] as const;

const FLOW = / src=(\S+) dst=(\S+) sport=(\d+) dport=(\d+) .*?src=(\S+) /;

/** Closed connections are left out: their clients know already. */
export function parseFlows(listing: string): Flow[] {
  const flows: Flow[] = [];
  for (const line of listing.split("\n")) {
    const [, client = "", address = "", clientPort, port, backend] = FLOW.exec(line) ?? [];
    const isOpen = OPEN_STATES.some((state) => line.includes(` ${state} `));
    if (backend === undefined || backend === address || !isOpen) continue;
    flows.push({ client, clientPort: Number(clientPort), address, port: Number(port), backend });
  }
  return flows;
}

/**
 * An entry in one of these states would lead the next connection from its client's port to the same
 * task. They are in the order in which a connection passes them. `TIME_WAIT` and `CLOSE` are missing,
 * because the kernel replaces such an entry, and a deletion could hit the one that replaces it.
 */
const UNCLOSED_STATES = [
  "SYN_SENT",
  "SYN_RECV",
  "ESTABLISHED",
  "FIN_WAIT",
  "CLOSE_WAIT",
  "LAST_ACK",
] as const;

/**
 * Each deletion walks the table of the whole host, so only the states that occur get one.
 * @param listing has lines such as `ESTABLISHED 10.0.0.2`
 */
export function statesToDelete(listing: string, backend: string): string[] {
  const lines = new Set(listing.split("\n"));
  const states = new Set(UNCLOSED_STATES.filter((state) => lines.has(`${state} ${backend}`)));
  // A former primary still answers, so its handshakes may complete before the deletion.
  if (states.has("SYN_SENT") || states.has("SYN_RECV")) states.add("ESTABLISHED");
  return UNCLOSED_STATES.filter((state) => states.has(state));
}

/** A filter of `ss` for the sockets of these flows, and all that are connected to these addresses. */
export function socketFilter(flows: readonly Flow[], addresses: readonly string[]): string {
  return [
    ...flows.map(
      (flow) => `( dst ${host(flow.address)}:${flow.port} and sport = :${flow.clientPort} )`,
    ),
    ...addresses.map((address) => `dst ${host(address)}`),
  ].join(" or ");
}

function host(address: string): string {
  return isIpv6(address) ? `[${address}]` : address;
}

/** @param snmp `/proc/PID/net/snmp`, which counts IPv4 and IPv6 together */
export function hasConnections(snmp: string): boolean {
  const [names = [], values = []] = snmp
    .split("\n")
    .filter((line) => line.startsWith("Tcp:"))
    .map((line) => line.split(" "));
  return values[names.indexOf("CurrEstab")] !== "0";
}
