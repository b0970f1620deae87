/** The routing mesh hides a client's address. Most programs only log that address, but some decide by it. */
import type { Service, ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { boundPorts } from "../../../shared/model/bound-ports.js";
import { LOCAL_PORTS_LABEL } from "../../../shared/model/local-ports.js";
import { serviceName } from "../../../shared/model/service.js";

/** Mail servers, name servers and front proxies admit or limit clients by their addresses. */
const DECIDING_PORTS = [25, 53, 443];
const TRUSTS_ADDRESSES = /^\w*TRUSTED_PROX\w*=.*\d\.\d/i;

/** Only new services get the warning, because a file cannot say that the user accepts the difference. */
export function clientAddressWarnings(
  specs: readonly ServiceSpec[],
  existing: readonly Service[],
): string[] {
  const warnings: string[] = [];
  for (const spec of specs) {
    if (existing.some(({ Spec }) => Spec.Name === spec.Name)) continue;
    const ports = hidingPorts(spec);
    if (ports.length > 0)
      warnings.push(
        `${serviceName(spec)} sees an address of the cluster instead of the client's on port ${ports.join(", ")}: publish with \`mode: host\`, or use a route for HTTP`,
      );
  }
  return warnings;
}

function hidingPorts(spec: ServiceSpec): number[] {
  const { EndpointSpec, Labels = {}, TaskTemplate } = spec;
  if (LOCAL_PORTS_LABEL in Labels) return [];
  const addressesOf = boundPorts(spec);
  const { Env = [] } = TaskTemplate?.ContainerSpec ?? {};
  const trustsAddresses = Env.some((variable) => TRUSTS_ADDRESSES.test(variable));
  const ports = (EndpointSpec?.Ports ?? [])
    .filter((port) => port.PublishMode !== "host" && addressesOf(port) === undefined)
    .map(({ PublishedPort, TargetPort = 0 }) => PublishedPort ?? TargetPort)
    .filter((port) => trustsAddresses || DECIDING_PORTS.includes(port));
  return [...new Set(ports)];
}
