/**
 * The node to which a new task is bound for its data. If it does not wait for the node of its anonymous
 * volumes, it still goes there while that accepts it.
 */
import type { NodeId } from "../../../../shared/model/ids.js";
import { isDown, type Node } from "../../../../shared/model/node.js";
import { hasMembers } from "../../../../shared/model/replicated-volumes.js";
import type { Service } from "../../../../shared/model/service.js";
import { isPlaced, type Task } from "../../../../shared/model/task.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import { nodeOfInheritedVolumes } from "../../../scheduling/volumes/core/inherited-volumes.js";
import { type VolumePlace, volumePlace } from "../../../scheduling/volumes/core/volume-node.js";
import type { StoreView } from "../../../store/core/view.js";
import { Destinations } from "./destinations.js";
import type { SlotKey } from "./slot.js";

interface UnplacedTask {
  readonly slot: SlotKey;
  readonly revision: number;
  readonly inheritedVolumes?: readonly string[] | undefined;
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

/** The node with the inherited volumes, if it has room once the task's predecessors have stopped. */
function preferredNode(view: StoreView, service: Service, task: UnplacedTask): NodeId | undefined {
  const node = nodeOfInheritedVolumes(view, task);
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
