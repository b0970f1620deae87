/**
 * Routes and MAC addresses in a task's namespace. The other subnets of its networks are on-link, not
 * behind a gateway: an internal network has no gateway, and a task on several networks has the
 * default gateway of only one. Replies to clients outside leave over the ingress network, where the
 * requests came in: elsewhere a strict `rp_filter` drops them.
 */
import type { TaskId } from "../../../../shared/model/ids.js";
import { isIpv6, type NodeNetworks } from "../../../../shared/model/node-networks.js";
import { type Attachment, attachmentsOf, subnetsOf } from "../../core/task-attachments.js";
import type { IpLink, IpRule } from "../../kernel/core/parse-overlay.js";

export interface TaskRoute {
  readonly cidr: string;
  /** The task's address; the route uses the interface that has it. */
  readonly from: string;
}

export function routesOf(node: NodeNetworks, taskId: TaskId): readonly TaskRoute[] {
  return attachmentsOf(node, taskId).flatMap(routesOn);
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
export interface RequiredMac {
  readonly address: string;
  readonly mac: string;
}

/**
 * Other hosts send to the MAC address that is derived from the IP address. Engines from 28.0 choose
 * a random one for a container that is connected after its creation, and ignore the one in the
 * request below API 1.54. Tasks get theirs when they are created.
 */
export function requiredMacs(node: NodeNetworks, taskId: TaskId): readonly RequiredMac[] {
  return attachmentsOf(node, taskId).flatMap(({ endpoint: { kind, addresses, mac } }) =>
    kind === "attachment" ? addresses.slice(0, 1).map((address) => ({ address, mac })) : [],
  );
}

/** The commands for `ip -batch`. @param links of the namespace */
export function macCommands(macs: readonly RequiredMac[], links: readonly IpLink[]): string[] {
  return macs.flatMap(({ address, mac }) => {
    const link = linkWith(links, address);
    if (link === undefined || link.address === mac) return [];
    return [`link set dev ${link.ifname} address ${mac}`];
  });
}

/** The commands for `ip -batch`. @param links of the namespace */
export function routeCommands(routes: readonly TaskRoute[], links: readonly IpLink[]): string[] {
  return routes.flatMap(({ cidr, from }) => {
    const link = linkWith(links, from);
    return link === undefined ? [] : [`route replace ${cidr} dev ${link.ifname} src ${from}`];
  });
}

/** Replies from this address leave through this gateway. */
export interface ReplyRoute {
  readonly from: string;
  readonly gateway: string;
}

/** Empty for a task on one network only. */
export function replyRoutesOf(node: NodeNetworks, taskId: TaskId): readonly ReplyRoute[] {
  const attachments = attachmentsOf(node, taskId);
  if (attachments.length < 2) return [];
  const ingress = attachments.filter(({ network }) => network.kind === "ingress");
  return ingress.flatMap(({ network, endpoint }) => {
    const [from] = endpoint.addresses;
    const [subnet] = subnetsOf(network, endpoint);
    return from === undefined || subnet === undefined ? [] : [{ from, gateway: subnet.gateway }];
  });
}

/** Number of the routing table and priority of the rules, before those of the main table. */
const REPLY_TABLE = 4_096;

/** The commands for `ip -batch`. @param links, rules of the namespace */
export function replyCommands(
  routes: readonly ReplyRoute[],
  links: readonly IpLink[],
  rules: readonly IpRule[],
): string[] {
  return routes.flatMap(({ from, gateway }) => {
    const link = linkWith(links, from);
    if (link === undefined) return [];
    const route = `route replace default via ${gateway} dev ${link.ifname} table ${REPLY_TABLE}`;
    if (rules.some(({ priority }) => priority === REPLY_TABLE)) return [route];
    return [
      route,
      // All routes of the main table come first, except the default one.
      `rule add pref ${REPLY_TABLE - 1} from ${from} table main suppress_prefixlength 0`,
      `rule add pref ${REPLY_TABLE} from ${from} table ${REPLY_TABLE}`,
    ];
  });
}

function linkWith(links: readonly IpLink[], address: string): IpLink | undefined {
  return links.find(({ addr_info: ips = [] }) => ips.some(({ local }) => local === address));
}
