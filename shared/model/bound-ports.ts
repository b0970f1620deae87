/**
 * The published ports of a service that answer only on certain addresses of the hosts. They are set
 * in a label, because Docker's clients drop unknown fields of a spec: an update would open the port.
 */
import ipaddr from "ipaddr.js";

import type { EndpointPortConfig } from "../docker-api/endpoint.js";
import type { ServiceFrame } from "../docker-api/service-spec.js";
import { PORT_PROTOCOLS } from "./task.js";

/** `127.0.0.1:5432,10.0.0.5:53/udp`; `127.0.0.1::80` for a port without a number, by its target. */
export const BOUND_PORTS_LABEL = "skep.publish.address";

const ENTRY = new RegExp(
  `^(?:\\[(?<ipv6>[^\\]]+)\\]|(?<ipv4>[^:]+)):(?<port>:?\\d{1,5})(?:/(?<protocol>${PORT_PROTOCOLS.join("|")}))?$`,
);

/**
 * @param port of the spec, or with the number that the cluster has chosen
 * @returns undefined for a port that answers on every address
 */
export type BoundPorts = (port: EndpointPortConfig) => readonly string[] | undefined;

/** Invalid entries have no effect. Only a leader of an earlier release stores them. */
export function boundPorts({ EndpointSpec, Labels }: ServiceFrame): BoundPorts {
  const addresses = new Map<string, string[]>();
  for (const { key, address } of entriesOf(Labels).filter((entry) => entry !== undefined))
    if (addresses.get(key)?.push(address) === undefined) addresses.set(key, [address]);
  if (addresses.size === 0) return () => undefined;
  const specified = new Set(EndpointSpec?.Ports?.map(keyOf));
  return (port) =>
    addresses.get(keyOf(specified.has(keyOf(port)) ? port : { ...port, PublishedPort: 0 }));
}

/** An entry for a port that is not published is invalid too: the port that was meant would be open. */
export function boundPortsProblem({ EndpointSpec, Labels }: ServiceFrame): string | undefined {
  const entries = entriesOf(Labels);
  if (entries.includes(undefined))
    return "must be a list of addresses with ports, such as 127.0.0.1:5432,10.0.0.5:53/udp";
  const specified = new Set(EndpointSpec?.Ports?.map(keyOf));
  const unpublished = entries.find((entry) => entry !== undefined && !specified.has(entry.key));
  return (
    unpublished &&
    `it binds ${unpublished.word}, but the service does not publish that port; change the label together with the ports (--label-add or --label-rm)`
  );
}

/**
 * For a moment after an update, the allocated ports are still those of the former spec. Without their
 * label they would answer on every address.
 */
export function isRequestedBy({
  EndpointSpec,
}: ServiceFrame): (port: EndpointPortConfig) => boolean {
  const specified = new Set(EndpointSpec?.Ports?.map(keyOf));
  return (port) =>
    specified.has(keyOf(port)) || specified.has(keyOf({ ...port, PublishedPort: 0 }));
}

/** An entry of the label. */
export function boundPort(address: string, port: EndpointPortConfig): string {
  return `${address.includes(":") ? `[${address}]` : address}:${keyOf(port).replace("/tcp", "")}`;
}

interface Entry {
  readonly word: string;
  /** As `keyOf` has it. */
  readonly key: string;
  readonly address: string;
}

/** @returns undefined for each entry that is not an address with a port */
function entriesOf(labels: ServiceFrame["Labels"] = {}): (Entry | undefined)[] {
  return (labels[BOUND_PORTS_LABEL]?.split(",") ?? []).map((word) => {
    const groups = ENTRY.exec(word.trim())?.groups ?? {};
    const { ipv4 = "", ipv6 = "", port = "", protocol = "tcp" } = groups;
    const entry = { word, key: `${port}/${protocol}`, address: ipv4 || ipv6 };
    return isHostAddress(ipv4 || `[${ipv6}]`) ? entry : undefined;
  });
}

/** @param text IPv4, or IPv6 in brackets */
function isHostAddress(text: string): boolean {
  const [, ipv6] = /^\[([\da-f:.]+)\]$/i.exec(text) ?? [];
  return ipv6 === undefined ? ipaddr.IPv4.isValidFourPartDecimal(text) : ipaddr.IPv6.isValid(ipv6);
}

function keyOf({
  Protocol = "tcp",
  PublishedPort = 0,
  TargetPort = 0,
}: EndpointPortConfig): string {
  return `${PublishedPort > 0 ? PublishedPort : `:${TargetPort}`}/${Protocol}`;
}
