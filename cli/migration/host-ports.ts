/**
 * Ports that a Docker Swarm binds on the hosts of the tasks (`mode=host`). The engine gives such a
 * port to one container of a host, so a service of Skep could only have it after the old one has
 * stopped. Published on every host instead, and answered by the tasks of the same host, it moves
 * without a gap. A label keeps the original mode for the way back.
 */
import type { EndpointPortConfig } from "../../shared/docker-api/endpoint.js";
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { LOCAL_PORTS_LABEL } from "../../shared/model/local-ports.js";
import { portKey } from "../../shared/model/port-key.js";

/** Ports with `mode=host` in the Docker Swarm, in the notation of `skep.publish.local`. */
const HOST_PORTS_LABEL = "skep.import.host-ports";
/** Value of `skep.publish.local` for every port. */
const ALL_PORTS = "all";

export function portOf({ PublishedPort: port, Protocol: protocol }: EndpointPortConfig): string {
  return portKey(port, protocol);
}

/** @param isShared whether several services have the port, which only `mode=host` allows */
export function withoutHostPorts(
  spec: ServiceSpec,
  isShared: (port: EndpointPortConfig) => boolean,
): ServiceSpec {
  const { EndpointSpec: endpoint = {} } = spec;
  const isConverted = (port: EndpointPortConfig): boolean =>
    endpoint.Mode !== "dnsrr" &&
    port.PublishMode === "host" &&
    (port.PublishedPort ?? 0) > 0 &&
    !isShared(port);
  const converted = (endpoint.Ports ?? []).filter(isConverted).map(portOf);
  if (converted.length === 0) return spec;
  const { [LOCAL_PORTS_LABEL]: local = "", ...labels } = spec.Labels ?? {};
  const allLocal = [...local.split(","), ...converted].filter((port) => port !== "");
  return {
    ...spec,
    Labels: {
      ...labels,
      [HOST_PORTS_LABEL]: converted.join(),
      [LOCAL_PORTS_LABEL]: local === ALL_PORTS ? ALL_PORTS : allLocal.join(),
    },
    EndpointSpec: {
      ...endpoint,
      Ports: (endpoint.Ports ?? []).map((port) =>
        isConverted(port) ? { ...port, PublishMode: "ingress" as const } : port,
      ),
    },
  };
}

/** Undoes `withoutHostPorts`. */
export function withHostPorts(spec: ServiceSpec): ServiceSpec {
  const { [HOST_PORTS_LABEL]: text, [LOCAL_PORTS_LABEL]: localText, ...labels } = spec.Labels ?? {};
  if (text === undefined) return spec;
  const ports = text.split(",");
  const local = (localText ?? "").split(",").filter((port) => port !== "" && !ports.includes(port));
  return {
    ...spec,
    Labels: {
      ...labels,
      ...(local.length > 0 && { [LOCAL_PORTS_LABEL]: local.join() }),
    },
    EndpointSpec: {
      ...spec.EndpointSpec,
      Ports: (spec.EndpointSpec?.Ports ?? []).map((port) =>
        ports.includes(portOf(port)) ? { ...port, PublishMode: "host" as const } : port,
      ),
    },
  };
}
