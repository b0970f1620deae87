/**
 * Decides whether a router is on the wrong side of a partition. A host cannot tell that from the failure
 * of the hosts that it misses, so the rules ask whether the other side would serve better.
 */
import type { NodeId } from "../../../shared/model/ids.js";
import type { OverlayNetwork, Peer } from "../../../shared/model/node-networks.js";

type Network = Pick<OverlayNetwork, "endpoints" | "peers">;

/** The sample is over twice the managers of any usual cluster, so they are never most of it. */
const PROBED_PEERS_MAX = 16;

interface HostCount {
  readonly reached: number;
  readonly lost: number;
}

/** The counts include this host, and leave out the nodes that were down before. */
export interface ProbeFindings {
  readonly managers: HostCount;
  readonly workers: HostCount;
  /** The peers whose host did not answer. */
  readonly lost: ReadonlySet<NodeId>;
}

/**
 * Chooses the nodes whose ids follow this node's, so that the hosts of a large cluster all get the
 * same number of probes.
 */
export function peersToProbe(self: NodeId, networks: readonly Network[]): Peer[] {
  const isRouted = ({ endpoints }: Network): boolean => endpoints.some(({ routed }) => routed);
  // The last entry of a node counts, so that probes take the way of requests.
  const entries = [...networks, ...networks.filter(isRouted)].flatMap(({ peers }) => peers);
  const peers = [...new Map(entries.map((peer) => [peer.nodeId, peer])).values()]
    .filter(({ node }) => node !== "down")
    .sort((a, b) => (a.nodeId < b.nodeId ? -1 : 1));
  return [
    ...peers.filter(({ nodeId }) => nodeId > self),
    ...peers.filter(({ nodeId }) => nodeId < self),
  ].slice(0, PROBED_PEERS_MAX);
}

/** @returns why the router is unhealthy; undefined if it is not */
export function judgePartition(
  { lost, managers, workers }: ProbeFindings,
  networks: readonly Network[],
): string | undefined {
  if (lost.size === 0) return undefined;
  const tasks = networks
    .flatMap((network) => network.endpoints)
    .filter((endpoint) => endpoint.state === "serving");
  const hostsHere = managers.reached + workers.reached;
  const isMinority = hostsHere < managers.lost + workers.lost;
  const missesOnlyManagers = workers.reached > 0 && workers.lost === 0;

  if (hostsHere === 1 && isMinority) {
    const needsNoOther = missesOnlyManagers && !tasks.some(({ nodeId }) => lost.has(nodeId));
    return needsNoOther ? undefined : "it reaches no other host";
  }
  // Only this side can have a leader, which replaces the lost tasks.
  if (managers.reached > managers.lost) return undefined;
  if (isMinority && !missesOnlyManagers) return "it reaches only a minority of the hosts";
  const routed = tasks.filter((task) => task.routed !== undefined);
  const hasLostAll = routed.length > 0 && routed.every(({ nodeId }) => lost.has(nodeId));
  return hasLostAll ? "it reaches no task of any route" : undefined;
}
