/**
 * Parses the addresses that a user gives and chooses the one to advertise. Rules and error messages
 * are Docker's.
 */
import { isIP } from "node:net";
import { type NetworkInterfaceInfo, networkInterfaces } from "node:os";

import { InvalidArgumentError } from "../../shared/errors/cluster-error.js";
import { isEngineInterface } from "../../shared/model/interface-names.js";
import { offsetIn, parseRange } from "../../shared/model/ip-address.js";
import { CLUSTER_PORT, formatHostPort, type HostPort } from "../../shared/rpc/host-port.js";

/** The docker CLI always sends this value, also when the user gave no `--listen-addr`. */
export const DEFAULT_LISTEN_ADDRESS = `0.0.0.0:${CLUSTER_PORT}`;

export interface InterfaceAddress {
  readonly interfaceName: string;
  readonly address: string;
  readonly family: "IPv4" | "IPv6";
  readonly internal: boolean;
  /** The address with its prefix length. */
  readonly cidr?: string;
  /** The address has the form of a floating address, so it may move to another host. */
  readonly mayFloat?: boolean;
}

const HIGHEST_PORT = 65_535;

/**
 * Parses `host`, `host:port`, `[v6]:port` or an interface name.
 * @param defaultPort for an address without a port.
 * @throws InvalidArgumentError naming `what` and the text.
 */
export function parseAddress(
  what: string,
  text: string,
  addresses: readonly InterfaceAddress[],
  defaultPort = CLUSTER_PORT,
): HostPort {
  const { host, port = defaultPort } = splitPort(what, text);
  const ofInterface = addresses.filter((a) => a.interfaceName === host && a.mayFloat !== true);
  const first = ofInterface.find((a) => a.family === "IPv4") ?? ofInterface[0];
  if (first !== undefined) return { host: first.address, port };
  if (isIP(host) !== 0) return { host, port };
  throw new InvalidArgumentError(
    `invalid ${what} "${text}": "${host}" is neither an IP address nor an interface of this host`,
  );
}

/** The port on which Docker's engine usually serves its metrics. */
const DEFAULT_METRICS_PORT = 9323;

/**
 * Where metrics are served. A port without an address, as in `9323` or `:9323`, is open only to
 * this host.
 * @throws InvalidArgumentError
 */
export function parseMetricsAddress(
  text: string,
  addresses: readonly InterfaceAddress[],
): HostPort {
  const port = /^:?(?<port>\d+)$/.exec(text)?.groups?.["port"];
  const complete = port === undefined ? text : `127.0.0.1:${port}`;
  return parseAddress("metrics address", complete, addresses, DEFAULT_METRICS_PORT);
}

/** The port on which Docker's engine serves its API with TLS. */
const DEFAULT_API_PORT = 2376;

/** `tcp://HOST[:PORT]`, as for `dockerd --host`. @throws InvalidArgumentError */
export function parseApiAddress(text: string, addresses: readonly InterfaceAddress[]): HostPort {
  const address = text.replace(/^tcp:\/\//, "");
  return parseAddress("API address", address, addresses, DEFAULT_API_PORT);
}

/**
 * Parses the address that other hosts connect to.
 * @throws InvalidArgumentError for an unspecified address: a host that dials 0.0.0.0 reaches
 *   itself.
 */
export function parseAdvertiseAddress(
  text: string,
  addresses: readonly InterfaceAddress[],
  defaultPort: number,
): HostPort {
  const address = parseAddress("advertise address", text, addresses, defaultPort);
  if (isUnspecified(address.host)) {
    throw new InvalidArgumentError(
      "advertise address must be a non-zero IP address or network interface (with optional port number)",
    );
  }
  return address;
}

/**
 * @throws InvalidArgumentError for an unspecified address, and for one with a port: the data path
 *   port is a setting of the cluster.
 */
export function parseDataPathAddress(text: string, addresses: readonly InterfaceAddress[]): string {
  const found = addresses.find((a) => a.interfaceName === text && a.mayFloat !== true)?.address;
  const host = found ?? text;
  if (isIP(host) !== 0 && !isUnspecified(host)) return host;
  throw new InvalidArgumentError(
    "data path address must be a non-zero IP address or network interface (without a port number)",
  );
}

/**
 * The address at which this host reaches its own listener on `listen`. The advertised address may
 * not work from here: a public address behind NAT is often unreachable from inside.
 */
export function selfAddress(listen: HostPort): HostPort {
  if (!isUnspecified(listen.host)) return listen;
  return { host: isIP(listen.host) === 6 ? "::1" : "127.0.0.1", port: listen.port };
}

/** True for 0.0.0.0 and ::, however they are written. */
export function isUnspecified(host: string): boolean {
  return /^(0+\.){3}0+$|^[0:]+$/.test(host) && isIP(host) !== 0;
}

/**
 * Adds the default port to a manager address that has none.
 * @throws InvalidArgumentError for anything but an IP address: host names are resolved before.
 */
export function completeRemoteAddress(text: string): string {
  return formatHostPort(parseAddress("remote address", text, []));
}

/** Splits `HOST[:PORT]`. @throws InvalidArgumentError */
export function splitPort(what: string, text: string): { host: string; port: number | undefined } {
  const bracketed = /^\[(?<host>[^\]]+)\](?::(?<port>\d+))?$/.exec(text);
  const plain = /^(?<host>[^:]+)(?::(?<port>\d+))?$/.exec(text);
  const groups = bracketed?.groups ?? plain?.groups;
  const host = groups?.["host"] ?? text;
  const port = groups?.["port"] === undefined ? undefined : Number(groups["port"]);
  if (text === "" || (port ?? 0) > HIGHEST_PORT) {
    throw new InvalidArgumentError(
      `invalid ${what} "${text}": expected HOST[:PORT] or INTERFACE[:PORT]`,
    );
  }
  return { host, port };
}

/**
 * Chooses the address to advertise, which is the address of the only external interface. Loopback
 * and the devices of Docker and Skep do not count; without any other interface it is 127.0.0.1.
 * @throws InvalidArgumentError where several addresses qualify. The docker CLI recognises this
 *   message and appends a hint.
 */
export function chooseAdvertiseHost(addresses: readonly InterfaceAddress[]): string {
  const external = addresses.filter((a) => !a.internal && !isEngineInterface(a.interfaceName));
  const candidates = external.filter((a) => a.family === "IPv4" && a.mayFloat !== true);
  const [only, second] = candidates;
  if (only === undefined) return "127.0.0.1";
  if (second === undefined) return only.address;
  const where =
    only.interfaceName === second.interfaceName
      ? `interface ${only.interfaceName}`
      : "different interfaces";
  throw new InvalidArgumentError(
    `could not choose an IP address to advertise since this system has multiple addresses on ${where} ` +
      `(${only.address} on ${only.interfaceName} and ${second.address} on ${second.interfaceName})`,
  );
}

/** The current addresses of this host's interfaces. */
export function interfaceAddresses(interfaces = networkInterfaces()): InterfaceAddress[] {
  return Object.entries(interfaces).flatMap(([interfaceName, addresses = []]) =>
    addresses.map((entry) => ({
      interfaceName,
      address: entry.address,
      family: entry.family,
      internal: entry.internal,
      ...(entry.cidr !== null && { cidr: entry.cidr }),
      mayFloat: isSingle(entry) && addresses.some((other) => isInSubnetOf(other, entry.address)),
    })),
  );
}

/** This parses nothing, because the addresses are listed every few seconds, and each task adds one. */
function isSingle({ cidr, family }: NetworkInterfaceInfo): boolean {
  return cidr?.endsWith(family === "IPv4" ? "/32" : "/128") === true;
}

function isInSubnetOf(entry: NetworkInterfaceInfo, address: string): boolean {
  const subnet = isSingle(entry) ? undefined : parseRange(entry.cidr ?? "");
  return subnet !== undefined && offsetIn(subnet, address) !== undefined;
}
