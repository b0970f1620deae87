/** What do the assignments tell each node about its pool? */
import { Multimap } from "../../../../shared/core/multimap.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import type { Node } from "../../../../shared/model/node.js";
import type {
  PoolAssignments,
  ReplicatedVolume,
  Replication,
} from "../../../../shared/model/standby/replication.js";
import type { StoreView } from "../../../store/core/view.js";
import { mayBeOutdated } from "./lookup/awaited-nodes.js";
import { findVolume, volumesNamed } from "./lookup/read-volumes.js";
import {
  allSets,
  isPooled,
  receiversOf,
  replicationReport,
  revokingOperation,
  type StandbyVolume,
} from "./lookup/standby-sets.js";
import { volumeNameOf } from "./model/copy-names.js";
import { currentCopy } from "./model/volume-state.js";

export function hasPooledCopies(node: Node | undefined): boolean {
  return Object.values(node?.description?.VolumeDetails ?? {}).some(({ Pooled }) => Pooled);
}

/**
 * @param withPooledCopies the nodes for which `hasPooledCopies` is true
 * @returns an entry for each node whose assignments are not empty
 */
export function poolsByNode(
  view: StoreView,
  withPooledCopies: Iterable<NodeId>,
  addressOf: (nodeId: NodeId) => string,
): ReadonlyMap<NodeId, PoolAssignments> {
  const replications = new Multimap<Replication>();
  const currentCopies = new Multimap<string>();
  for (const set of allSets(view)) {
    for (const replication of replicationsOf(view, set, addressOf)) {
      const { primaryId, receiverId, volumes } = replication;
      replications.add(primaryId, replication);
      if (!mayBeAhead(view, replication)) replications.add(receiverId, replication);
      // A node whose engine has not answered yet reports no copies.
      for (const { copyId } of volumes) currentCopies.add(primaryId, copyId);
    }
  }
  for (const nodeId of withPooledCopies)
    for (const copyId of pooledCurrentCopies(view, nodeId)) currentCopies.add(nodeId, copyId);

  const pools = new Map<NodeId, PoolAssignments>();
  for (const nodeId of [...replications.keys(), ...currentCopies.keys()])
    pools.set(nodeId as NodeId, {
      replications: replications.get(nodeId),
      currentCopies: currentCopies.get(nodeId).sort(),
    });
  return pools;
}

/** The primary may have been removed from the cluster. Its standby must still learn of a revocation. */
function replicationsOf(
  view: StoreView,
  set: readonly StandbyVolume[],
  addressOf: (nodeId: NodeId) => string,
): Replication[] {
  const [primaryId] = set.map((volume) => currentCopy(volume)?.nodeId);
  if (primaryId === undefined) return [];
  const volumesOfReceiver = new Multimap<ReplicatedVolume>();
  for (const volume of set)
    for (const receiverId of receiversOf(view, volume))
      volumesOfReceiver.add(receiverId, replicated(view, volume, receiverId));
  const receiverIds = [...volumesOfReceiver.keys()].sort() as NodeId[];
  return receiverIds.map((receiverId) => ({
    primaryId,
    receiverId,
    address: addressOf(receiverId),
    setName: nameOfSet(set),
    volumes: volumesOfReceiver.get(receiverId),
  }));
}

function replicated(view: StoreView, volume: StandbyVolume, receiverId: NodeId): ReplicatedVolume {
  const { key, name, standby } = volume;
  const plain = { key, name, copyId: currentCopy(volume)?.id ?? "" };
  if (standby.node?.id !== receiverId) return plain;
  const revokedBy = revokingOperation(view, volume);
  return { ...plain, leaseId: standby.node.leaseId, ...(revokedBy && { revokedBy }) };
}

/** No two sets of a node share a stack or a slot. */
function nameOfSet(set: readonly StandbyVolume[]): string {
  const stacks = set.map(({ standby }) => standby.stack).filter((stack) => stack !== "");
  const [stack] = stacks.sort();
  if (stack !== undefined) return `stack.${stack}`;
  const [slot] = set.flatMap(({ slots }) => slots).sort();
  return slot === undefined ? `volume.${set[0]?.key ?? ""}` : `slot.${slot}`;
}

/** Whether the receiver has the content of a copy that a restored state does not know. A round would overwrite it. */
function mayBeAhead(view: StoreView, { receiverId, volumes }: Replication): boolean {
  return volumes.some(({ key }) => {
    const volume = findVolume(view, key);
    const receivedId = replicationReport(view.node(receiverId), key)?.Received?.CopyID;
    if (volume === undefined || receivedId === undefined) return false;
    return mayBeOutdated(view, volume) && volume.copies.every(({ id }) => id !== receivedId);
  });
}

function pooledCurrentCopies(view: StoreView, nodeId: NodeId): string[] {
  return Object.entries(view.node(nodeId)?.description?.VolumeDetails ?? {})
    .filter(([, { Pooled }]) => Pooled)
    .flatMap(([name, { ID }]) => volumesNamed(view, volumeNameOf(name, ID)))
    .map(currentCopy)
    .filter((copy) => copy !== undefined)
    .filter((copy) => copy.nodeId === nodeId && isPooled(view, copy))
    .map(({ id }) => id);
}
