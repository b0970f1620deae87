/**
 * The anonymous volumes that a new task takes over from its slot. If it does not wait for their node, it still
 * goes there while that accepts it.
 */
import type { NodeId } from "../../../../shared/model/ids.js";
import { isDown, type Node } from "../../../../shared/model/node.js";
import type { Service } from "../../../../shared/model/service.js";
import { isPlaced, type Task } from "../../../../shared/model/task.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import {
  canInherit,
  copiesToInherit,
  inheritedCopies,
  mountedCopies,
} from "../../../scheduling/volumes/core/model/anonymous-volumes.js";
import { hasMembers } from "../../../scheduling/volumes/core/model/distributed.js";
import type { VolumePlace } from "../../../scheduling/volumes/core/placement/slot-placement.js";
import { tieOfSlot, volumePlace } from "../../../scheduling/volumes/core/placement/volume-node.js";
import type { StoreView } from "../../../store/core/view.js";
import { Destinations } from "./destinations.js";
import { type SlotKey, slotKey } from "./slot.js";

interface UnplacedTask {
  readonly slot: SlotKey;
  readonly revision: number;
  readonly inheritedVolumes?: readonly string[] | undefined;
}

/** The names of the volumes for a new task that starts after the others of its slot have stopped. */
export function volumesToInherit(
  view: StoreView,
  service: Service,
  slot: SlotKey,
  revision: number,
): string[] {
  return copiesToInherit(view, { service, slot }, revision)
    .map(({ Name }) => Name)
    .sort();
}

/** Whether one of these tasks has anonymous volumes that its successor would take over. */
export function passVolumesOn(view: StoreView, service: Service, tasks: readonly Task[]): boolean {
  const hasVolumes = (task: Task): boolean =>
    mountedCopies(view, task).length > 0 ||
    (task.inheritedVolumes !== undefined && task.ranAtMs === undefined);
  return tasks.some(hasVolumes) && canInherit(view, service, service.revision);
}

/** The place of a task that has no node yet. Its named volumes take precedence over the inherited ones. */
export function placeOfTask(view: StoreView, service: Service, task: UnplacedTask): VolumePlace {
  const place = volumePlace(view, service, task.slot, task.revision);
  if (task.inheritedVolumes === undefined || typeof task.slot !== "number") return place;
  if (place.nodeId !== undefined || place.wait !== undefined) return place;
  // Only the scheduler keeps a new member away from the volumes of the others.
  if (hasMembers(service)) return place;
  const nodeId = preferredNode(view, service, task);
  return nodeId === undefined ? place : { nodeId };
}

/**
 * Whether the task was sent to another node while its slot's volumes seemed untouched, and they no longer are.
 * It has not started, because it waits for its predecessor's end, and the host reports the volumes before that.
 */
export function leavesDataBehind(view: StoreView, service: Service, task: Task): boolean {
  if (task.desired !== "ready" || task.inheritedVolumes === undefined || !isPlaced(task))
    return false;
  const tie = tieOfSlot(view, { service, slot: slotKey(task) }, task.revision);
  return tie?.kind === "anonymous volume" && tie.nodeId !== task.nodeId;
}

/** The node with the inherited volumes, if it has room once the task's predecessors have stopped. */
function preferredNode(view: StoreView, service: Service, task: UnplacedTask): NodeId | undefined {
  const node = inheritedCopies(view, task)[0]?.node;
  if (node === undefined || isDown(node)) return undefined;
  const isIgnored = (other: Task): boolean =>
    !isPlaced(other) ||
    (other.serviceId === service.id && (other.slot === task.slot || !shouldRun(other.desired)));
  const destinations = new Destinations(view, service.id, task.revision, isIgnored);
  // A node that has yet to connect, as after an election, is soon either ready or down.
  const connected: Node = { ...node, status: { ...node.status, state: "ready" } };
  // A fault of the network may be on all hosts, and is no reason to leave the data behind.
  const repaired: Node = { ...connected, description: { ...node.description, Network: {} } };
  return destinations.accepts(repaired) ? node.id : undefined;
}
