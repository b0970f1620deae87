/** Chooses the endpoints to which the virtual IPs and the published ports of a service lead. */
import type { EndpointPortConfig } from "../../../../shared/docker-api/endpoint.js";
import { boundPorts, isRequestedBy } from "../../../../shared/model/bound-ports.js";
import { isCanary, selectsCanaryRequests } from "../../../../shared/model/canary.js";
import type { NetworkId, ServiceId } from "../../../../shared/model/ids.js";
import { localPorts } from "../../../../shared/model/local-ports.js";
import { isIngress, isRemoved, type Network } from "../../../../shared/model/network.js";
import type { Endpoint, IngressPort } from "../../../../shared/model/node-networks.js";
import type { Service } from "../../../../shared/model/service.js";
import type { StoreView } from "../../../store/core/view.js";
import type { PrimaryRouting } from "./primary-endpoints.js";

/** Canaries for which routers choose requests get none from virtual IPs and published ports. */
export function backendsOf(
  view: StoreView,
  service: Service,
  endpoints: readonly Endpoint[],
): readonly Endpoint[] {
  const serving = endpoints.filter(({ state }) => state === "serving");
  if (!selectsCanaryRequests(service)) return serving;
  return serving.filter(({ taskId }) => !isCanary(service, view.task(taskId) ?? { revision: 0 }));
}

export function portsOf(
  view: StoreView,
  serviceId: ServiceId,
  networks: ReadonlyMap<NetworkId, { readonly endpoints: readonly Endpoint[] }>,
  primary: PrimaryRouting | undefined,
): readonly IngressPort[] {
  const service = view.service(serviceId);
  const published = (service?.endpoint?.ports ?? []).filter(isInMesh);
  if (service === undefined || published.length === 0) return [];
  const local = localPorts(service.frame.Labels);
  const share = [...networks].find(([id]) => isActiveIngress(view.network(id)))?.[1];
  const { endpoints = [] } = share ?? {};
  const targets =
    primary?.alias.kind === "own"
      ? endpoints.filter(({ taskId }) => primary.targets.has(taskId))
      : backendsOf(view, service, endpoints);
  const backends = targets.flatMap(({ nodeId, addresses }) =>
    addresses.map((address) => ({ address, nodeId })),
  );
  const bound = boundPorts(service.frame);
  return published.filter(isRequestedBy(service.frame)).map((port) => {
    const { Protocol: protocol = "tcp", PublishedPort: publishedPort = 0 } = port;
    const isLocal = local.has({ published: publishedPort, protocol });
    const hostAddresses = bound(port);
    return {
      protocol,
      publishedPort,
      targetPort: port.TargetPort ?? 0,
      spread: isLocal ? "local" : "cluster",
      backends,
      ...(hostAddresses && { hostAddresses }),
    };
  });
}

function isActiveIngress(network: Network | undefined): boolean {
  return network !== undefined && isIngress(network) && !isRemoved(network);
}

function isInMesh({ PublishMode, PublishedPort = 0 }: EndpointPortConfig): boolean {
  return PublishMode !== "host" && PublishedPort > 0;
}
