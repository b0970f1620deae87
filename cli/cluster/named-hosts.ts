/** Finds the node and the login of a host that the user has named. */
import type { Node } from "../../shared/docker-api/node-spec.js";
import type { Context } from "../daemon/contexts.js";
import { parseSshAddress } from "../daemon/endpoint.js";
import { UsageError } from "../errors.js";
import type { Fleet, Host } from "./fleet.js";
import { type FoundCluster, nameOf } from "./running-cluster.js";

export interface NamedHost {
  readonly name: string;
  readonly nodeId: string;
  /** The node is undefined if an earlier command has already removed it. */
  readonly node: Node | undefined;
  /** The host is undefined if it cannot be reached, or if it is now in another cluster. */
  readonly host: Host | undefined;
  /** The machine at the node's SSH address, even if that machine is now another node. */
  readonly login: Host | undefined;
  /** Why `host` is undefined. */
  readonly whyNoHost: string;
}

/** @throws UsageError */
export function resolveHost(
  reference: string,
  fleet: Fleet,
  known: Context,
  found: FoundCluster | undefined,
): NamedHost {
  const nodes = found?.cluster.nodes ?? [];
  const byLogin = known.hosts.find(({ address, name }) =>
    [name, address, address.replace("ssh://", ""), parseSshAddress(address).host].includes(
      reference,
    ),
  );
  const exact = nodes.filter((node) =>
    byLogin === undefined
      ? [nameOf(node), node.Status.Addr].includes(reference)
      : node.ID === byLogin.nodeId,
  );
  const mayBeId = byLogin === undefined && exact.length === 0 && reference !== "";
  const named = mayBeId ? nodes.filter(({ ID }) => ID.startsWith(reference)) : exact;
  const entry = byLogin ?? known.hosts.find(({ nodeId }) => nodeId === named[0]?.ID);
  const [node] = named;
  const nodeId = entry?.nodeId ?? node?.ID;
  if (nodeId === undefined || named.length > 1)
    throw new UsageError(
      `"${reference}" ${nodeId === undefined ? "is no host" : "names several nodes"} of the cluster ${known.name} (see 'skep context ls' and 'skep node ls')`,
    );
  const host = fleet.hosts.find(({ ssh }) => ssh.address === entry?.address);
  const isOwn = host !== undefined && (host.nodeId === nodeId || isOutside(host));
  return {
    name: node === undefined ? (entry?.name ?? "") : nameOf(node),
    nodeId,
    node,
    host: isOwn ? host : undefined,
    login: host,
    whyNoHost: fleet.unreachable.get(entry?.address ?? "") ?? describeMissingHost(host),
  };
}

function describeMissingHost(host: Host | undefined): string {
  if (host === undefined) return "the context has no SSH address of it";
  const { ssh, trouble } = host;
  return `${ssh.label} ${trouble === undefined ? "is in another cluster" : `has a skepd that needs attention: ${trouble}`}`;
}

/** A host that has left and joined again by hand has another node than the context says. */
export function withRejoined(
  known: Context,
  fleet: Fleet,
  found: FoundCluster | undefined,
): Context {
  const isNode = (id: string): boolean => found?.cluster.nodes.some(({ ID }) => ID === id) === true;
  const hosts = known.hosts.map((entry) => {
    const { nodeId = "" } = fleet.hosts.find(({ ssh }) => ssh.address === entry.address) ?? {};
    return isNode(nodeId) && !isNode(entry.nodeId) ? { ...entry, nodeId } : entry;
  });
  return { ...known, hosts };
}

/** Whether it is certain that the host is in no cluster. */
export function isOutside({ facts, nodeId, trouble }: Host): boolean {
  const isEmpty = nodeId === undefined && !facts.hasState && facts.skep !== "foreign";
  return trouble === undefined && (nodeId === "" || isEmpty);
}

/**
 * What to do about a host that is no member of the cluster.
 * @param contextClusterId is undefined if the hosts were given as arguments. Their cluster may then
 * differ from the cluster that `cluster remove` changes.
 */
export function nonMemberAdvice(host: Host, contextClusterId: string | undefined): string {
  if (contextClusterId === undefined) return "leave it out";
  const { address } = host.ssh;
  return isOutside(host)
    ? `add it with \`skep cluster add ${address}\`, or forget it with \`skep cluster remove ${address}\``
    : `forget it with \`skep cluster remove --force ${address}\``;
}
