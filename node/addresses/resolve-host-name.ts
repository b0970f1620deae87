/**
 * Resolves host names in the addresses that a user gives, once: from then on the node uses the IP
 * address, so that no lookup can delay a running manager.
 */
import { lookup } from "node:dns/promises";
import { isIP, isIPv4 } from "node:net";

import { InvalidArgumentError } from "../../shared/errors/cluster-error.js";
import type { Clock } from "../../shared/ports/clock.js";
import { formatHostPort } from "../../shared/rpc/host-port.js";
import { type InterfaceAddress, splitPort } from "./addresses.js";
import type { AddressRequest } from "./resolve-addresses.js";

/** Returns all IP addresses of a host, the preferred one first. */
export type LookUpHost = (host: string) => Promise<readonly string[]>;

/** The system's resolver may try several servers for up to half a minute. */
const TIMEOUT_MS = 5_000;
/**
 * The limit is from RFC 1035, section 2.3.4. Checking it first also keeps the pattern below from
 * getting slow.
 */
const HOST_NAME_LENGTH_MAX = 255;
const HOST_NAME =
  /^(?=.*[a-z])[a-z\d_]([a-z\d_-]*[a-z\d_])?(\.[a-z\d_]([a-z\d_-]*[a-z\d_])?)*\.?$/i;

/** Looks up a name with the host's own resolver, `/etc/hosts` included. */
export async function lookUpHost(host: string): Promise<readonly string[]> {
  return (await lookup(host, { all: true })).map(({ address }) => address);
}

export interface HostNameOptions {
  readonly lookUpHost: LookUpHost;
  readonly clock: Clock;
}

/**
 * Replaces the host name in `HOST[:PORT]` by each of its addresses. Other texts are returned as
 * they are: an IP address, an interface of this host, or one that cannot be a host name.
 * @param what names the address in the error.
 * @throws InvalidArgumentError the name cannot be resolved.
 */
export async function resolveHostName(
  what: string,
  text: string,
  interfaces: readonly InterfaceAddress[],
  options: HostNameOptions,
): Promise<readonly string[]> {
  const { host: name, port } = splitPort(what, text);
  const isInterface = interfaces.some(({ interfaceName }) => interfaceName === name);
  const isHostName = name.length <= HOST_NAME_LENGTH_MAX && HOST_NAME.test(name);
  if (isIP(name) !== 0 || isInterface || !isHostName) return [text];
  const addresses = await lookUpInTime(what, text, name, options);
  return addresses.map((address) =>
    port === undefined ? address : formatHostPort({ host: address, port }),
  );
}

/** Replaces host names in the addresses of this host; IPv4 is preferred, as for interfaces. */
export async function resolveOwnAddresses<Request extends AddressRequest>(
  request: Request,
  interfaces: readonly InterfaceAddress[],
  options: HostNameOptions,
): Promise<Request> {
  const resolve = async (what: string, text: string | undefined): Promise<string> => {
    if (text === undefined || text === "") return "";
    const resolved = await resolveHostName(what, text, interfaces, options);
    const [first = text] = resolved;
    return resolved.find((address) => isIPv4(splitPort(what, address).host)) ?? first;
  };
  return {
    ...request,
    ListenAddr: await resolve("listen address", request.ListenAddr),
    AdvertiseAddr: await resolve("advertise address", request.AdvertiseAddr),
  };
}

async function lookUpInTime(
  what: string,
  text: string,
  name: string,
  { clock, lookUpHost: lookUp }: HostNameOptions,
): Promise<readonly string[]> {
  const fail = (reason: string, cause?: unknown): InvalidArgumentError =>
    new InvalidArgumentError(
      `invalid ${what} "${text}": "${name}" is no IP address, and cannot be resolved as a host name: ${reason}`,
      { cause },
    );
  const answered = new AbortController();
  const late = clock.sleep(TIMEOUT_MS, answered.signal).then(
    () => Promise.reject(fail(`no answer within ${TIMEOUT_MS} ms`)),
    () => [],
  );
  const found = lookUp(name).catch((cause: unknown) => {
    throw fail(cause instanceof Error ? cause.message : String(cause), cause);
  });
  try {
    return await Promise.race([found, late]);
  } finally {
    answered.abort();
  }
}
