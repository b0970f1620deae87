/**
 * The node that has the local volumes of a slot. A new task of the slot is bound to it, so that it
 * does not start elsewhere with empty volumes. Computed from the stored tasks and the volumes that
 * the nodes report; nothing else is remembered.
 */
import { matchesNode, parseConstraints } from "../../../../shared/model/constraint.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import { localVolumes, volumesStay } from "../../../../shared/model/local-volumes.js";
import type { Node } from "../../../../shared/model/node.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import { isHeldBack, isPlaced, type Task } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import type { StoreView } from "../../../store/core/view.js";
import { describeNodeState } from "../../scheduler/core/filter-failure.js";
import {
  describeVolumes,
  type SlotVolumes,
  volumeNamesOn,
} from "../../scheduler/core/slot-volumes.js";
import { hasOneCopy, volumePeers } from "./shared-volumes.js";
import { type SlotKey, slotKey } from "./slot.js";
import { isDiscarded, missingVolumeReason, stopReason } from "./volume-backups.js";
import { copiesOf, copyOn, currentCopies, describeCopies, lastRestored } from "./volume-copies.js";

export interface VolumePlace {
  /** Absent if the slot's tasks may start on any node, or must wait. */
  readonly nodeId?: NodeId;
  /**
   * `user`: to choose among copies, or to restore one. `peer`: a service with the same volume is about
   * to be placed. `backup`: for the end of a backup or a restore.
   */
  readonly wait?: { readonly for: "user" | "peer" | "backup"; readonly reason: string };
}

const ANYWHERE: VolumePlace = {};

export function volumePlace(
  view: StoreView,
  service: Service,
  slot: SlotKey,
  revision: number,
): VolumePlace {
  const stopped = stopReason(view, service, revision);
  if (stopped !== undefined) return { wait: { for: "backup", reason: stopped } };
  const volumes = slotVolumes(view, service, slot, revision);
  if (volumes === undefined) return ANYWHERE;
  const place = placeOfVolumes(view, volumes);
  if (place.wait?.for === "user" || !hasOneCopy(service)) return place;
  const node = place.nodeId === undefined ? undefined : view.node(place.nodeId);
  const missing = missingVolumeReason(view, volumes.template, node);
  return missing === undefined ? place : { wait: { for: "user", reason: missing } };
}

/** The node with the current content of a slot's volumes, whether or not its tasks may start. */
export function placeOfVolumes(view: StoreView, volumes: SlotVolumes): VolumePlace {
  const last = nodeOfTasks(view, volumes);
  if (last !== undefined) return { nodeId: last };
  const copies = currentCopies(view, copiesOf(view, volumes), volumes);
  const [only] = copies;
  if (only === undefined) return placeOfPeers(view, volumes);
  if (copies.length === 1) return { nodeId: only.node.id };
  return { wait: { for: "user", reason: describeCopies(copies) } };
}

/** Whether the task must stay on its node, because the volumes of its slot are there. */
export function staysOnNode(view: StoreView, task: Task, revision = task.revision): boolean {
  if (!isPlaced(task) || isTerminal(task.status.state)) return false;
  const service = view.service(task.serviceId);
  if (service === undefined) return false;
  return task.nodeId === volumePlace(view, service, slotKey(task), revision).nodeId;
}

/** Why the task is not replaced while its node is down; undefined for others. */
export function describeAbsence(view: StoreView, task: Task): string | undefined {
  const node = task.nodeId === undefined ? undefined : view.node(task.nodeId);
  if (node?.status.state !== "down" || !shouldRun(task.desired)) return undefined;
  const service = view.service(task.serviceId);
  const volumes = service && slotVolumes(view, service, slotKey(task), task.revision);
  if (volumes === undefined || !staysOnNode(view, task)) return undefined;
  return `${describeVolumes(node, volumes) ?? ""}, which ${describeNodeState(node)}`;
}

function slotVolumes(
  view: StoreView,
  service: Service,
  slot: SlotKey,
  revision: number,
): SlotVolumes | undefined {
  // In a global service the node is the slot.
  if (typeof slot !== "number") return undefined;
  const template = view.revision(service.id, revision)?.template;
  if (template === undefined || localVolumes(template).length === 0) return undefined;
  return volumesStay(service.frame.Labels) ? { service, slot, template } : undefined;
}

/** The last node of the slot's tasks that still has a volume of theirs, unless it was replaced. */
function nodeOfTasks(view: StoreView, volumes: SlotVolumes): NodeId | undefined {
  const tasks = view.tasksOfSlot(volumes.service.id, volumes.slot);
  const newestFirst = [...tasks].sort(
    (a, b) => b.version - a.version || b.createdAtMs - a.createdAtMs || (a.id < b.id ? -1 : 1),
  );
  for (const task of newestFirst) {
    const node = task.nodeId === undefined ? undefined : view.node(task.nodeId);
    if (node === undefined || !hasVolumeOf(task, node, volumes)) continue;
    if (volumeNamesOn(node, volumes).some((name) => isDiscarded(view, node, name))) continue;
    return (replacingNode(view, { task, node }, volumes) ?? node).id;
  }
  return undefined;
}

/** The node with a copy that was restored after this task's last known use of its own. */
function replacingNode(
  view: StoreView,
  { node, task }: { readonly node: Node; readonly task: Task },
  volumes: SlotVolumes,
): Node | undefined {
  const hasEnded = isTerminal(task.status.state);
  if (isPlaced(task) && !hasEnded && node.status.state !== "down") return undefined;
  const usedMs = Math.max(copyOn(node, volumes).restoredMs ?? 0, hasEnded ? task.updatedAtMs : 0);
  const [restored] = lastRestored(copiesOf(view, volumes), volumes);
  return (restored?.restoredMs ?? 0) > usedMs ? restored?.node : undefined;
}

function hasVolumeOf(task: Task, node: Node, volumes: SlotVolumes): boolean {
  const { Volumes: reported } = node.description ?? {};
  if (reported !== undefined)
    return volumeNamesOn(node, volumes).some((name) => Object.hasOwn(reported, name));
  // Release 0.1.0 reports no volumes. A waiting task was bound because of an earlier one.
  return task.ranAtMs !== undefined || (!isPlaced(task) && task.relieves === undefined);
}

/** No node has reported the volumes yet. A service that shares one may be on its way to create it. */
function placeOfPeers(view: StoreView, volumes: SlotVolumes): VolumePlace {
  if (!hasOneCopy(volumes.service)) return ANYWHERE;
  const constraints = parseConstraints(volumes.template.Placement?.Constraints ?? []);
  let place = ANYWHERE;
  for (const peer of volumePeers(view, volumes).filter(({ service }) => hasOneCopy(service))) {
    for (const task of view.tasksOfService(peer.service.id)) {
      if (isTerminal(task.status.state) || !shouldRun(task.desired)) continue;
      const node = task.nodeId && isPlaced(task) ? view.node(task.nodeId) : undefined;
      if (node !== undefined && node.status.state !== "down" && matchesNode(constraints, node))
        return { nodeId: node.id };
      // A task with an error has found no node, or no address.
      if (isPlaced(task) || isHeldBack(task) || task.status.error !== undefined) continue;
      const name = serviceName(peer.service.frame);
      const reason = `waits for the node of ${name}, with which it shares a volume`;
      place = { wait: { for: "peer", reason } };
    }
  }
  return place;
}
