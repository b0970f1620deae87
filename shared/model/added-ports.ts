/** Which published ports of a service are new in an update. */
import type { EndpointPortConfig } from "../docker-api/endpoint.js";
import type { ServiceFrame } from "../docker-api/service-spec.js";
import { boundPorts } from "./bound-ports.js";
import { portKey } from "./port-key.js";

/**
 * Returns the ports with a fixed number that are new, or have another mode or further addresses.
 * The keys look like `80/tcp`.
 */
export function addedPorts(
  frame: ServiceFrame,
  before: ServiceFrame = {},
): ReadonlyMap<string, EndpointPortConfig> {
  const earlier = new Map(
    before.EndpointSpec?.Ports?.map((port) => [publishedPortKey(port), port]),
  );
  const bound = boundPorts(frame);
  const boundBefore = boundPorts(before);
  const isAdded = (port: EndpointPortConfig): boolean => {
    const former = earlier.get(publishedPortKey(port));
    if (former === undefined || former.PublishMode !== port.PublishMode) return true;
    const addresses = boundBefore(former);
    // A port that answered on every address cannot gain one.
    if (addresses === undefined) return false;
    const known = new Set(addresses);
    return bound(port)?.every((binding) => known.has(binding)) !== true;
  };
  const added = (frame.EndpointSpec?.Ports ?? []).filter(isFixed).filter(isAdded);
  return new Map(added.map((port) => [publishedPortKey(port), port]));
}

/**
 * Whether the user has chosen the port's number. A number that the cluster assigns never conflicts.
 */
export function isFixed(port: EndpointPortConfig): boolean {
  return (port.PublishedPort ?? 0) > 0;
}

export function publishedPortKey({ PublishedPort, Protocol }: EndpointPortConfig): string {
  return portKey(PublishedPort, Protocol);
}
