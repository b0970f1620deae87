/** Validates the published ports of a service, on their own and against those of other services. */
import type { EndpointSpec } from "../../../../../shared/docker-api/endpoint.js";
import type { ServiceFrame } from "../../../../../shared/docker-api/service-spec.js";
import { InvalidArgumentError } from "../../../../../shared/errors/cluster-error.js";
import { InvalidFieldError } from "../../../../../shared/errors/invalid-field.js";
import { addedPorts, isFixed, publishedPortKey } from "../../../../../shared/model/added-ports.js";
import { BOUND_PORTS_LABEL } from "../../../../../shared/model/bound-ports.js";
import { dataPathOf } from "../../../../../shared/model/cluster.js";
import { type Node, nodeHostname } from "../../../../../shared/model/node.js";
import { portKey } from "../../../../../shared/model/port-key.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import { checkReadableByManagers } from "../../../../store/core/manager-formats.js";
import type { StoreView } from "../../../../store/core/view.js";

const PORT_MAX = 65_535;
/** The releases that read this format of the state also know the label with addresses. */
const BOUND_PORTS_FORMAT = 5;

/** @throws InvalidArgumentError */
export function checkEndpoint(endpoint: EndpointSpec): void {
  const seen = new Set<string>();
  for (const port of endpoint.Ports ?? []) {
    checkNumber("target", port.TargetPort ?? 0, 1);
    checkNumber("published", port.PublishedPort ?? 0, 0);
    if (endpoint.Mode === "dnsrr" && port.PublishMode === "ingress") {
      throw new InvalidArgumentError(
        "EndpointSpec: port published with ingress mode can't be used with dnsrr mode",
      );
    }
    if (!isFixed(port)) continue;
    if (seen.has(publishedPortKey(port))) {
      throw new InvalidArgumentError(
        `EndpointSpec: duplicate published ports provided: ${publishedPortKey(port)}`,
      );
    }
    seen.add(publishedPortKey(port));
  }
}

function checkNumber(which: "target" | "published", port: number, least: 0 | 1): void {
  if (port < least || port > PORT_MAX) {
    throw new InvalidArgumentError(
      `EndpointSpec: invalid ${which} port ${port}: Must be from ${least} to ${PORT_MAX}`,
    );
  }
}

/**
 * An ingress port belongs to one service in the whole cluster. Host-published ports conflict only
 * with ingress ports here; the scheduler resolves conflicts among them per node.
 * @param others every other service; evaluated only if a port is requested.
 * @throws InvalidArgumentError with the port and the service that has it.
 */
export function checkPortsFree(endpoint: EndpointSpec, others: () => readonly Service[]): void {
  const requested = (endpoint.Ports ?? []).filter(isFixed);
  if (requested.length === 0) return;
  const modes = new Map(requested.map((port) => [publishedPortKey(port), port.PublishMode]));
  for (const other of others()) {
    // Includes the ports that the cluster assigned.
    for (const port of [
      ...(other.frame.EndpointSpec?.Ports ?? []),
      ...(other.endpoint?.ports ?? []),
    ]) {
      const mode = isFixed(port) ? modes.get(publishedPortKey(port)) : undefined;
      if (mode === undefined || (mode === "host" && port.PublishMode === "host")) continue;
      const how = port.PublishMode === "host" ? "a host-published" : "an ingress";
      throw new InvalidFieldError(
        "EndpointSpec.Ports",
        `port '${port.PublishedPort ?? 0}' is already in use by service '${serviceName(other.frame)}' (${other.id}) as ${how} port`,
      );
    }
  }
}

/**
 * A service that has such a port from an earlier release can still be changed: hosts do not redirect it.
 * @throws InvalidArgumentError
 */
export function checkPortsOfSkepd(
  view: StoreView,
  frame: ServiceFrame,
  before: ServiceFrame | undefined,
): void {
  const added = addedPorts(frame, before);
  if (added.size === 0) return;
  const refuse = (port: string, user: string): never => {
    throw new InvalidFieldError("EndpointSpec.Ports", `port ${port} cannot be published: ${user}`);
  };
  const vxlan = portKey(dataPathOf(view.cluster()).port, "udp");
  if (added.has(vxlan)) refuse(vxlan, "it carries the overlay networks");
  for (const node of view.nodes()) {
    const port = portsOfSkepd(node).find((own) => added.has(own));
    if (port !== undefined) refuse(port, `skepd uses it on ${nodeHostname(node)}`);
  }
}

/** @throws FailedPreconditionError a manager would publish the ports on every address once it leads. */
export function checkAddressesKnown(
  view: StoreView,
  frame: ServiceFrame,
  before: ServiceFrame | undefined,
): void {
  const label = frame.Labels?.[BOUND_PORTS_LABEL];
  if (label !== undefined && label !== before?.Labels?.[BOUND_PORTS_LABEL])
    checkReadableByManagers(view, BOUND_PORTS_FORMAT);
}

/** Earlier releases report no ports, but the address of a manager is known. */
export function portsOfSkepd({ description, manager }: Node): readonly string[] {
  const [port] = /(?<=:)\d+$/.exec(manager?.address ?? "") ?? [];
  return description?.Ports?.Own ?? (port === undefined ? [] : [`${port}/tcp`, `${port}/udp`]);
}
