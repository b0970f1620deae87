/**
 * The published ports of a service that answer only on certain addresses of the hosts. They are set
 * in a label, because Docker's clients drop unknown fields of a spec: an update would open the port.
 */
import type { EndpointPortConfig } from "../docker-api/endpoint.js";
import type { ServiceFrame } from "../docker-api/service-spec.js";
import { readSetting } from "./settings/setting.js";
import { type BoundPort, PUBLISH } from "./settings/table/publish.js";

/** `127.0.0.1:5432,10.0.0.5:53/udp`; `127.0.0.1::80` for a port without a number, by its target. */
export const BOUND_PORTS_LABEL = PUBLISH.labels.address;

const parsed = new WeakMap<object, readonly BoundPort[]>();

/**
 * @param port is a port of the spec, or the same port with the number that the cluster has chosen
 * @returns undefined for a port that answers on every address
 */
export type BoundPorts = (port: EndpointPortConfig) => readonly string[] | undefined;

/** Invalid entries have no effect. Only a leader of an earlier release stores them. */
export function boundPorts({ EndpointSpec, Labels }: ServiceFrame): BoundPorts {
  const addresses = new Map<string, string[]>();
  for (const { key, address } of entriesOf(Labels)) {
    const known = addresses.get(key);
    if (known === undefined) addresses.set(key, [address]);
    else known.push(address);
  }
  if (addresses.size === 0) return () => undefined;
  const specified = new Set(EndpointSpec?.Ports?.map(keyOf));
  return (port) => {
    // If the cluster has chosen the port's number, the label names the port by its target.
    const asSpecified = specified.has(keyOf(port)) ? port : { ...port, PublishedPort: 0 };
    return addresses.get(keyOf(asSpecified));
  };
}

/** An entry for a port that is not published is invalid: the port that was meant would be open. */
export function boundPortsProblem({ EndpointSpec, Labels }: ServiceFrame): string | undefined {
  const entries = entriesOf(Labels);
  const specified = new Set(EndpointSpec?.Ports?.map(keyOf));
  const unpublished = entries.find(({ key }) => !specified.has(key));
  return (
    unpublished &&
    `it binds ${unpublished.word}, but the service does not publish that port; change the label together with the ports (--label-add or --label-rm)`
  );
}

/**
 * For a moment after an update, the allocated ports are still those of the former spec. These must
 * be filtered out, because without their label they would answer on every address.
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

/** The entries are cached, because one update asks many times and the label may have thousands. */
function entriesOf(labels: ServiceFrame["Labels"]): readonly BoundPort[] {
  if (labels?.[BOUND_PORTS_LABEL] === undefined) return [];
  return parsed.getOrInsertComputed(labels, () => readSetting(PUBLISH.rows.address, labels) ?? []);
}

function keyOf({
  Protocol = "tcp",
  PublishedPort = 0,
  TargetPort = 0,
}: EndpointPortConfig): string {
  return `${PublishedPort > 0 ? PublishedPort : `:${TargetPort}`}/${Protocol}`;
}
