/** Selects from `NodeNetworks` what concerns one task. */
import type { TaskId } from "../../../shared/model/ids.js";
import { offsetIn, rangeOf } from "../../../shared/model/ip-address.js";
import {
  type Endpoint,
  isIpv6,
  type NodeNetworks,
  type OverlayNetwork,
  type Subnet,
} from "../../../shared/model/node-networks.js";

export interface Attachment {
  readonly network: OverlayNetwork;
  readonly endpoint: Endpoint;
}

/** The task's networks, in the order of the node's list. */
export function attachmentsOf({ networks }: NodeNetworks, taskId: TaskId): readonly Attachment[] {
  const attachments: Attachment[] = [];
  for (const network of networks) {
    const endpoint = network.endpoints.find((candidate) => candidate.taskId === taskId);
    if (endpoint !== undefined) attachments.push({ network, endpoint });
  }
  return attachments;
}

/**
 * The ingress network has no names and no virtual addresses, so a task on no other needs neither
 * rules nor DNS sockets in its namespace.
 */
export function isIngressOnly(attachments: readonly Attachment[]): boolean {
  return (
    attachments.length === 1 &&
    attachments.every(
      ({ network }) =>
        network.kind === "ingress" && network.exit === "open" && network.services.length === 0,
    )
  );
}

/**
 * Finds the networks of many tasks in one pass over the endpoints. Tasks without networks are left
 * out.
 */
export function attachmentsByTask(
  { networks }: NodeNetworks,
  tasks: { readonly has: (taskId: TaskId) => boolean },
): ReadonlyMap<TaskId, readonly Attachment[]> {
  const found = new Map<TaskId, Attachment[]>();
  for (const network of networks) {
    for (const endpoint of network.endpoints) {
      if (!tasks.has(endpoint.taskId)) continue;
      const attachments = found.get(endpoint.taskId) ?? [];
      attachments.push({ network, endpoint });
      found.set(endpoint.taskId, attachments);
    }
  }
  return found;
}

/**
 * The subnets of the endpoint's addresses; empty until this node has a gateway address in all of
 * them.
 */
export function subnetsOf(
  { subnets }: Pick<OverlayNetwork, "subnets">,
  { addresses }: Pick<Endpoint, "addresses">,
): readonly Subnet[] {
  const found = addresses.map((address) =>
    subnets.find(({ cidr }) => offsetIn(rangeOf(cidr), address) !== undefined),
  );
  return found.every((subnet) => subnet !== undefined) ? found : [];
}

/** The first subnet of each address family. A task gets its addresses there, unless one is full. */
export function firstSubnets({ subnets }: Pick<OverlayNetwork, "subnets">): readonly Subnet[] {
  const ofFamilies = Map.groupBy(subnets, ({ cidr }) => isIpv6(cidr));
  return [...ofFamilies.values()].flatMap((ofFamily) => ofFamily.slice(0, 1));
}
