/** Which connections were meant for a primary, and lead to a task that has lost the role. */
import type { TaskId } from "../../../../shared/model/ids.js";
import type {
  Endpoint,
  NodeNetworks,
  OverlayNetwork,
} from "../../../../shared/model/node-networks.js";

export interface FormerPrimaries {
  /** Connections of `clients` through one of `vips` to one of `backends`, for each network. */
  readonly aliased: readonly AliasedConnections[];
  /** The addresses to which published ports have led. */
  readonly published: readonly string[];
  /** The addresses to which routers have connected. */
  readonly routed: readonly string[];
}

export interface AliasedConnections {
  readonly clients: readonly TaskId[];
  readonly vips: readonly string[];
  readonly backends: readonly string[];
}

/** @param before undefined after a restart: any standby may have been the primary */
export function formerPrimaries(
  before: NodeNetworks | undefined,
  after: NodeNetworks,
): FormerPrimaries {
  const aliased: AliasedConnections[] = [];
  const published: Endpoint[] = [];
  const routed: Endpoint[] = [];
  for (const network of after.networks) {
    const former = before?.networks.find(({ networkId }) => networkId === network.networkId);
    const standbys = network.endpoints.filter(({ role }) => role === "standby");
    const demoted = before === undefined ? standbys : formerTargets(former, standbys);
    const unrouted = new Set(
      standbys.filter((standby) => !standby.routed).map(({ taskId }) => taskId),
    );
    routed.push(...demoted.filter((endpoint) => endpoint.routed && unrouted.has(endpoint.taskId)));
    if (network.kind === "ingress") {
      published.push(...demoted);
      continue;
    }
    const backends = [...addressesOf(demoted), ...endedPrimaries(former, network)];
    if (backends.length === 0) continue;
    const vips = network.services
      .filter((service) => service.primaryOf !== undefined)
      .flatMap((service) => service.vips);
    aliased.push({ clients: network.endpoints.map(({ taskId }) => taskId), vips, backends });
  }
  return { aliased, published: addressesOf(published), routed: addressesOf(routed) };
}

/** The earlier endpoints of the tasks that have become standbys. */
function formerTargets(
  former: OverlayNetwork | undefined,
  standbys: readonly Endpoint[],
): Endpoint[] {
  if (former === undefined || standbys.length === 0) return [];
  const ids = new Set(standbys.map(({ taskId }) => taskId));
  return former.endpoints.filter(({ role, taskId }) => role === undefined && ids.has(taskId));
}

/** Clients reconnect as soon as a primary crashes, and would wait for an address that no longer answers. */
function endedPrimaries(
  former: OverlayNetwork | undefined,
  { endpoints }: OverlayNetwork,
): string[] {
  return (former?.services ?? [])
    .filter(({ primaryOf }) => primaryOf !== undefined)
    .flatMap(({ backends }) => backends)
    .filter((address) => !endpoints.some(({ addresses }) => addresses.includes(address)));
}

function addressesOf(endpoints: readonly Endpoint[]): string[] {
  return endpoints.flatMap(({ addresses }) => addresses);
}
