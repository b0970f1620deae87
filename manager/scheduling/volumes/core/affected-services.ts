/** For which services may an event change the answers about their volumes? */
import type { NodeId, ServiceId } from "../../../../shared/model/ids.js";
import { isUnreported, type Node } from "../../../../shared/model/node.js";
import type { StoredRecord } from "../../../../shared/records/record.js";
import type { StoreEvent } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";
import { recordChange } from "../../../store/records/core/read-records.js";
import { DirectoryIndex } from "./directories/directory-index.js";
import { hasUnreportedNodes } from "./lookup/awaited-nodes.js";
import { VolumeIndex } from "./lookup/volume-index.js";
import { servicesOnShare } from "./model/distributed.js";
import { parseSlot } from "./model/mounts.js";
import { isOverwriting } from "./model/operation-kinds.js";

/** @param event of a record, or of a backup of an earlier release */
export function servicesOfRecord(view: StoreView, event: StoreEvent): readonly ServiceId[] {
  const record = recordChange(event);
  if (record?.kind === "directories") {
    const owner = view.serviceByName(parseSlot(record.key).owner);
    const services = [...(owner ? [owner] : []), ...view.index(DirectoryIndex).services()];
    return services.map(({ id }) => id);
  }
  const index = view.index(VolumeIndex);
  const onShares = [record?.before, record?.after]
    .flatMap(stoppedShares)
    .flatMap((name) => servicesOnShare(view, name).map(({ id }) => id));
  const names = index.namesAffectedBy(event);
  // A lost member may wait until the record of its replicated data has other holders.
  const declarers = names.flatMap((name) => index.declarersOf(name)).map(({ id }) => id);
  return [...index.possibleUsers(names), ...declarers, ...onShares];
}

/**
 * Any task with a volume may wait for a node of a restored state, or for its host to join again.
 * @param before the node before its change; undefined for a new node
 */
export function servicesAwaitingNodes(
  view: StoreView,
  before: Node | undefined,
): readonly ServiceId[] {
  const mayEndWait = isUnreported(before) || hasUnreportedNodes(view);
  return mayEndWait ? view.index(VolumeIndex).possibleUsers() : [];
}

/** The services that the node's volumes or directories may concern. */
export function servicesWithDataOn(view: StoreView, nodeId: NodeId): readonly ServiceId[] {
  const usersOfDirectories = view.index(DirectoryIndex).services();
  return [...usersOfVolumes(view, nodeId), ...usersOfDirectories.map(({ id }) => id)];
}

/**
 * The services that may use the node's volumes. While any task has no node, all users of volumes
 * count, because that task may wait for any volume.
 */
function usersOfVolumes(view: StoreView, nodeId: NodeId): readonly ServiceId[] {
  const index = view.index(VolumeIndex);
  const node = view.node(nodeId);
  const unplaced = view.countTasksInState("new") + view.countTasksInState("pending");
  return node === undefined || unplaced > 0
    ? index.possibleUsers()
    : index.possibleUsers(index.namesOn(node));
}

/** The shared volumes whose tasks the record's operation stops. */
function stoppedShares(record: StoredRecord | undefined): readonly string[] {
  if (record?.kind !== "volume-operation" || !isOverwriting(record.facts)) return [];
  return record.facts.stop?.volumes ?? [];
}
