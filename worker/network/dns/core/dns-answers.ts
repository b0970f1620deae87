/**
 * Resolves a DNS question for one client. The client is identified by its source address and sees
 * only the names on its own networks.
 */
import { isIpv6 } from "../../../../shared/model/node-networks.js";
import type { DnsClient, DnsState, NetworkNames } from "./dns-state.js";

export interface DnsQuestion {
  /** The name, without the trailing dot. */
  readonly name: string;
  /** `A`, `AAAA`, `PTR`, `ANY` … */
  readonly type: string;
}

export type DnsAnswer =
  | { readonly kind: "addresses"; readonly addresses: readonly string[] }
  | { readonly kind: "pointer"; readonly name: string }
  /** The name exists, but has no record of this type. */
  | { readonly kind: "nothing" }
  /** An external name, to be resolved by these or by the host's resolvers. */
  | { readonly kind: "forward"; readonly resolvers: readonly string[] | "host" }
  /** The host name of a task whose node is down, or an external name for a client without a way out. */
  | { readonly kind: "unknown" }
  /** The client's namespace is not programmed yet: hold the query. */
  | { readonly kind: "wait" };

/**
 * Caddy does not cache a failed lookup, and all requests wait while it repeats one. So a service without
 * tasks has the broadcast address, which TCP refuses without sending a packet.
 */
export const UNREACHABLE = "255.255.255.255";

/** One in this many answers for a name also has its occasional addresses. */
export const OCCASIONAL_PERIOD = 20;

interface Client {
  readonly client: DnsClient;
  readonly networks: readonly IndexedNetwork[];
}

interface IndexedNetwork {
  readonly suffix: string;
  readonly names: ReadonlyMap<string, readonly string[]>;
  readonly pointers: ReadonlyMap<string, string>;
  readonly withheld: NonNullable<NetworkNames["withheld"]>;
  readonly occasional: ReadonlyMap<
    string,
    { readonly addresses: readonly string[]; answers: number }
  >;
}

/** The state, indexed for lookups. */
export class NameIndex {
  readonly #clients = new Map<string, Client>();

  constructor({ networks, clients }: DnsState) {
    const byId = new Map(networks.map((network) => [network.networkId, indexed(network)]));
    for (const client of clients) {
      const own = client.networkIds
        .map((networkId) => byId.get(networkId))
        .filter((network) => network !== undefined);
      for (const address of client.addresses) this.#clients.set(address, { client, networks: own });
    }
  }

  /**
   * @param turn incremented by the caller: rotates the addresses, because some clients only use the
   * first
   */
  answer(from: string, question: DnsQuestion, turn: number): DnsAnswer {
    const known = this.#clients.get(from);
    // An unknown client may be a task that the state does not include yet.
    if (known === undefined) return { kind: "wait" };
    const { client, networks } = known;
    if (client.namespace === "bare") return { kind: "wait" };
    const name = question.name.toLowerCase();
    const found = question.type === "PTR" ? findPointer(name, networks) : findName(name, networks);
    if (found === undefined) return withheldAnswer(name, networks) ?? externalAnswer(client);
    if (typeof found === "string") return { kind: "pointer", name: found };
    const all = [...found, ...takeOccasional(name, networks)];
    const fitting = all.filter((address) => isOfType(question.type, address));
    if (fitting.length === 0) return { kind: "nothing" };
    const first = turn % fitting.length;
    return {
      kind: "addresses",
      addresses: [...fitting.slice(first), ...fitting.slice(0, first)],
    };
  }
}

function takeOccasional(name: string, networks: readonly IndexedNetwork[]): readonly string[] {
  for (const { occasional } of networks) {
    const entry = occasional.get(name);
    if (entry !== undefined && ++entry.answers % OCCASIONAL_PERIOD === 0) return entry.addresses;
  }
  return [];
}

/** This answer shows the members of a cluster whether the host of another one is down. */
function withheldAnswer(name: string, networks: readonly IndexedNetwork[]): DnsAnswer | undefined {
  for (const { suffix, withheld } of networks) {
    const tasks = withheld.filter((task) => name === task.name || name === task.name + suffix);
    if (tasks.length > 0)
      return { kind: tasks.every(({ isDown }) => isDown) ? "unknown" : "nothing" };
  }
  return undefined;
}

function externalAnswer({ resolvers, fallback }: DnsClient): DnsAnswer {
  if (resolvers.length > 0) return { kind: "forward", resolvers };
  if (fallback === "unreachable") return { kind: "addresses", addresses: [UNREACHABLE] };
  return fallback === "host" ? { kind: "forward", resolvers: "host" } : { kind: "unknown" };
}

function indexed(network: NetworkNames): IndexedNetwork {
  const { names, occasional = [], pointers, withheld = [] } = network;
  const suffix = `.${network.name}`;
  return {
    suffix,
    names: new Map(names),
    pointers: new Map(pointers),
    withheld,
    occasional: new Map(occasional.map(([name, addresses]) => [name, { addresses, answers: 0 }])),
  };
}

/** Unqualified names on any of the networks first, then names with a network suffix. */
function findName(
  name: string,
  networks: readonly IndexedNetwork[],
): readonly string[] | undefined {
  for (const { names, withheld } of networks) {
    const addresses = names.get(name);
    if (addresses !== undefined) return addresses;
    // A later network may have a task of another stack with this host name.
    if (withheld.some((task) => task.name === name)) return undefined;
  }
  for (const { names, suffix } of networks) {
    if (!name.endsWith(suffix)) continue;
    const addresses = names.get(name.slice(0, -suffix.length));
    if (addresses !== undefined) return addresses;
  }
  return undefined;
}

function findPointer(name: string, networks: readonly IndexedNetwork[]): string | undefined {
  const address = pointedAddress(name);
  if (address === undefined) return undefined;
  for (const { pointers } of networks) {
    const found = pointers.get(address);
    if (found !== undefined) return found;
  }
  return undefined;
}

/**
 * `5.1.250.10.in-addr.arpa` is 10.250.1.5 (RFC 1035 §3.5). Reverse lookups of IPv6 addresses are
 * not supported.
 */
function pointedAddress(name: string): string | undefined {
  const reversed = /^(\d+)\.(\d+)\.(\d+)\.(\d+)\.in-addr\.arpa$/.exec(name);
  return reversed?.slice(1).reverse().join(".");
}

function isOfType(type: string, address: string): boolean {
  if (type === "ANY") return true;
  return type === (isIpv6(address) ? "AAAA" : "A");
}
