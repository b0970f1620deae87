/** Which nodes can be the standby of a set, and which of them is the best. */
import { preferring } from "../../../../../../shared/core/choose.js";
import type { NodeId } from "../../../../../../shared/model/ids.js";
import {
  describeNodeState,
  hasNetworkFault,
  isShutDown,
  type Node,
  nodeAvailability,
  nodeHostname,
} from "../../../../../../shared/model/node.js";
import { majorityOf } from "../../../../../../shared/model/quorum.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import { runningOperations } from "../../../../../leader/operations/core/read-operations.js";
import {
  allSets,
  replicationReport,
} from "../../../../../scheduling/volumes/core/lookup/standby-sets.js";
import { currentCopy } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import { isAvailable } from "../../../../../scheduling/volumes/core/placement/slot-placement.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { nameRefusal } from "../nodes/choose-node.js";
import { poolRefusal } from "../nodes/pool-fit.js";
import { constraintRefusal, directoryRefusal, roomRefusal } from "../nodes/service-fit.js";

/** The label of nodes by which the guides spread services. */
const ZONE_LABEL = "zone";

/** The best node that could become the standby now. */
export function chooseStandby(view: StoreView, set: readonly Volume[]): Node | undefined {
  return candidates(view, set).find((node) => newStandbyRefusal(view, set, node) === undefined);
}

/** All nodes but the primary, best first. */
export function candidates(view: StoreView, set: readonly Volume[]): Node[] {
  const primaryIds = set.map((volume) => currentCopy(volume)?.nodeId);
  const zones = primaryIds.map((id) => zoneOf(id && view.node(id)));
  const counts = standbysByNode(view);
  const countOf = ({ id }: Node): number => counts.get(id) ?? 0;
  const byMerit = preferring<Node>(
    (node) => !hasNetworkFault(node),
    ({ id }) => set.some(({ standby }) => standby?.nextNodeId === id),
    (node) => !isNeededForQuorum(view, node),
    (node) => set.every((volume) => hasMomentOfCurrentCopy(node, volume)),
    (node) => set.every((volume) => hasSnapshots(node, volume)),
    (node) => set.some((volume) => hasSnapshots(node, volume)),
    (node) => zoneOf(node) !== undefined && !zones.includes(zoneOf(node)),
  );
  return view
    .nodes()
    .filter(({ id }) => !primaryIds.includes(id))
    .sort((a, b) => byMerit(a, b) || countOf(a) - countOf(b) || (a.id < b.id ? -1 : 1));
}

/** As a standby, such a node is both grantors of the lease, so its loss fences a healthy primary. */
export function isNeededForQuorum(view: StoreView, node: Node): boolean {
  if (node.manager === undefined) return false;
  const managers = view.nodes().filter(({ manager }) => manager !== undefined).length;
  return managers - 1 < majorityOf(managers);
}

export function hasSnapshots(node: Node, { key }: Volume): boolean {
  return replicationReport(node, key)?.HasSnapshots === true;
}

/** After a switch, the former primary has one, and lacks nothing. Other nodes may have snapshots of any age. */
export function hasMomentOfCurrentCopy(node: Node, volume: Volume): boolean {
  const copyId = replicationReport(node, volume.key)?.Received?.CopyID;
  return copyId !== undefined && copyId === currentCopy(volume)?.id;
}

/** A pool that is low gets no further set, but keeps those that it has. */
export function newStandbyRefusal(
  view: StoreView,
  set: readonly Volume[],
  node: Node,
): string | undefined {
  const isLow = node.description?.Pool?.Room === "low";
  const isShort = isLow && !set.every((volume) => hasSnapshots(node, volume));
  return (
    standbyRefusal(view, set, node) ??
    (isShort ? `the pool of node ${nodeHostname(node)} is nearly full` : undefined)
  );
}

/** Why the node could not receive the set, or could not run its services, as a sentence. */
export function standbyRefusal(
  view: StoreView,
  set: readonly Volume[],
  node: Node,
): string | undefined {
  const name = `node ${nodeHostname(node)}`;
  if (!isAvailable(node)) return `${name} ${describeNodeState(node)}`;
  if (isBeingDrained(view, node)) return `${name} is being drained`;
  return (
    poolRefusal(node) ??
    constraintRefusal(view, set, node) ??
    nameRefusal(view, set, node) ??
    directoryRefusal(view, set, node) ??
    roomRefusal(view, set, node)
  );
}

/** Whether a user has taken the node out of service, so that it will probably be back soon. */
export function isInMaintenance(view: StoreView, node: Node): boolean {
  return isShutDown(node) || nodeAvailability(node) !== "active" || isBeingDrained(view, node);
}

/** The nodes of a drain stay active until their volumes have moved. */
function isBeingDrained(view: StoreView, { id }: Node): boolean {
  return runningOperations(view, "drain").some(({ drain }) => drain?.Nodes.includes(id));
}

function zoneOf(node: Node | undefined): string | undefined {
  return node?.spec.Labels?.[ZONE_LABEL];
}

/** How many sets each node receives. */
function standbysByNode(view: StoreView): ReadonlyMap<NodeId, number> {
  const counts = new Map<NodeId, number>();
  for (const set of allSets(view))
    for (const id of new Set(set.map(({ standby }) => standby.nextNodeId ?? standby.node?.id)))
      if (id !== undefined) counts.set(id, (counts.get(id) ?? 0) + 1);
  return counts;
}
