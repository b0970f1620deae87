/** The `ports` of a service as its published ports, and as the label with their addresses. */
import type { EndpointPortConfig } from "../../../shared/docker-api/endpoint.js";
import { BOUND_PORTS_LABEL, boundPort } from "../../../shared/model/bound-ports.js";
import { omitUndefined } from "../../omit-undefined.js";
import type { ComposeService } from "../schema/service.js";

type Ports = NonNullable<ComposeService["ports"]>;

/** A port that is listed for several addresses is published once. */
export function publishedPorts(ports: Ports): EndpointPortConfig[] {
  const bound = new Set(ports.filter(({ host_ip }) => host_ip).map(keyOf));
  const once = new Map(
    ports.map((port, index) => [bound.has(keyOf(port)) ? keyOf(port) : index, port]),
  );
  return [...once.values()]
    .map(portConfig)
    .toSorted(
      (a, b) =>
        (a.PublishedPort ?? 0) - (b.PublishedPort ?? 0) ||
        (a.TargetPort ?? 0) - (b.TargetPort ?? 0) ||
        ((a.Protocol ?? "tcp") < (b.Protocol ?? "tcp") ? -1 : 1),
    );
}

/**
 * Returns the label that binds ports to addresses, or no label if all ports answer on every
 * address.
 * @param given the value that the file gives this label, which may name further ports
 */
export function addressLabel(ports: Ports, given: string | undefined): Record<string, string> {
  const open = new Set(ports.filter(({ host_ip }) => !host_ip).map(keyOf));
  const entries = ports
    .filter((port) => !open.has(keyOf(port)))
    .map((port) => boundPort(port.host_ip ?? "", portConfig(port)));
  if (given) entries.push(...given.split(","));
  return entries.length === 0 ? {} : { [BOUND_PORTS_LABEL]: [...new Set(entries)].join() };
}

function keyOf({ mode = "ingress", protocol = "tcp", published, target }: Ports[number]): string {
  return [mode, protocol, published, target].join();
}

function portConfig(port: Ports[number]): EndpointPortConfig {
  return omitUndefined({
    Protocol: port.protocol,
    TargetPort: port.target,
    PublishedPort: port.published,
    PublishMode: port.mode,
  });
}
