/**
 * Routes and MAC addresses in a task's namespace. The other subnets of its networks are on-link, not
 * behind a gateway: an internal network has no gateway, and a task on several networks has the
 * default gateway of only one. Replies to clients outside leave over the ingress network, where the
 * requests came in: elsewhere a strict `rp_filter` drops them.
 */
import type { TaskId } from "../../../../shared/model/ids.js";
import { isIpv6, type NodeNetworks } from "../../../../shared/model/node-networks.js";
import { type Attachment, attachmentsOf, subnetsOf } from "../../core/task-attachments.js";
import {
  addRoutingRule,
  MAIN_TABLE,
  replaceDefaultRoute,
  replaceDirectRoute,
} from "../../netlink/core/route-messages.js";

export interface TaskLinks {
  readonly routes: readonly TaskRoute[];
  readonly macs: readonly RequiredMac[];
  readonly replies: readonly ReplyRoute[];
}

export function linksOf(node: NodeNetworks, taskId: TaskId): TaskLinks {
  const attachments = attachmentsOf(node, taskId);
  return {
    routes: attachments.flatMap(routesOn),
    macs: requiredMacs(attachments),
    replies: replyRoutesOf(attachments),
  };
}

interface TaskRoute {
  readonly cidr: string;
  /** The task's address; the route uses the interface that has it. */
  readonly from: string;
}

function routesOn({ network, endpoint }: Attachment): readonly TaskRoute[] {
  if (network.subnets.length === 1) return [];
  const own = new Set(subnetsOf(network, endpoint));
  return endpoint.addresses.flatMap((from) =>
    network.subnets
      .filter((subnet) => !own.has(subnet) && isIpv6(subnet.cidr) === isIpv6(from))
      .map(({ cidr }) => ({ cidr, from })),
  );
}

/** The interface with this address must have this MAC address. */
interface RequiredMac {
  readonly address: string;
  readonly mac: string;
}

/**
 * Other hosts send to the MAC address that is derived from the IP address. Engines from 28.0 choose
 * a random one for a container that is connected after its creation, and ignore the one in the
 * request below API 1.54. Tasks get theirs when they are created.
 */
function requiredMacs(attachments: readonly Attachment[]): readonly RequiredMac[] {
  const macs: RequiredMac[] = [];
  for (const { endpoint } of attachments) {
    const [address] = endpoint.addresses;
    if (endpoint.kind === "attachment" && address !== undefined)
      macs.push({ address, mac: endpoint.mac });
  }
  return macs;
}

/** Replies from this address leave through this gateway. */
interface ReplyRoute {
  readonly from: string;
  readonly gateway: string;
}

/** A task on only one network needs no such route. */
function replyRoutesOf(attachments: readonly Attachment[]): readonly ReplyRoute[] {
  if (attachments.length < 2) return [];
  const ingress = attachments.filter(({ network }) => network.kind === "ingress");
  const routes: ReplyRoute[] = [];
  for (const { network, endpoint } of ingress) {
    const [from] = endpoint.addresses;
    const [subnet] = subnetsOf(network, endpoint);
    if (from !== undefined && subnet !== undefined) routes.push({ from, gateway: subnet.gateway });
  }
  return routes;
}

/** Number of the routing table and priority of the rules, before those of the main table. */
const REPLY_TABLE = 4_096;

/** @param indexes of the namespace's links, by their addresses */
export function routeRequests(
  { replies, routes }: TaskLinks,
  indexes: ReadonlyMap<string, number>,
): Uint8Array[] {
  const requests: Uint8Array[] = [];
  for (const { cidr, from } of routes) {
    const link = indexes.get(from);
    if (link !== undefined) requests.push(replaceDirectRoute(cidr, link, from));
  }
  for (const { from, gateway } of replies) {
    const link = indexes.get(from);
    if (link === undefined) continue;
    requests.push(
      replaceDefaultRoute(gateway, link, REPLY_TABLE),
      // All routes of the main table come first, except the default one.
      addRoutingRule({
        priority: REPLY_TABLE - 1,
        from,
        table: MAIN_TABLE,
        skipsDefaultRoute: true,
      }),
      addRoutingRule({ priority: REPLY_TABLE, from, table: REPLY_TABLE }),
    );
  }
  return requests;
}
