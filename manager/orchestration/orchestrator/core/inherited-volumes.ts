/**
 * The anonymous volumes that a new task takes over from its slot. They may hold a database or only a
 * cache, so the task goes to their node while that accepts it, and waits only for its network.
 */
import type { NodeId } from "../../../../shared/model/ids.js";
import { isDown, type Node } from "../../../../shared/model/node.js";
import type { Service } from "../../../../shared/model/service.js";
import { STACK_LABEL } from "../../../../shared/model/stack.js";
import { isPlaced, type Task } from "../../../../shared/model/task.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import {
  compareUse,
  INHERITED_VOLUMES_FORMAT,
  tracksAnonymousVolumes,
} from "../../../../shared/model/volumes/anonymous-volumes.js";
import { findRecord } from "../../../records/core/read-records.js";
import { isReadableByManagers } from "../../../store/core/manager-formats.js";
import type { StoreView } from "../../../store/core/view.js";
import {
  anonymousCopies,
  type AnonymousCopy,
  keepsAnonymousVolumes,
  mountedCopies,
} from "../../../volumes/core/model/anonymous-volumes.js";
import { slotName } from "../../../volumes/core/model/mounts.js";
import { hasMembers } from "../../../volumes/core/placement/members.js";
import type { VolumePlace } from "../../../volumes/core/placement/slot-placement.js";
import { volumePlace } from "../../../volumes/core/placement/volume-node.js";
import { Destinations } from "./destinations.js";
import { type SlotKey, slotOf, tasksOfSlot } from "./slot.js";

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
  const labels = view.revision(service.id, revision)?.template.ContainerSpec?.Labels;
  if (!tracksAnonymousVolumes(labels)) return [];
  const { active, past, removing } = slotOf(slot, tasksOfSlot(view, service.id, slot));
  const predecessor = active[0] ?? past.at(-1) ?? removing.at(-1);
  const copies = predecessor ? copiesAfter(view, predecessor) : lastCopies(view, service, slot);
  if (copies.length === 0 || !canInherit(view, service, revision)) return [];
  return copies.map(({ Name }) => Name).sort();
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

function canInherit(view: StoreView, service: Service, revision: number): boolean {
  return (
    keepsAnonymousVolumes(view, service, revision) &&
    isReadableByManagers(view, INHERITED_VOLUMES_FORMAT)
  );
}

/** The volumes that are the slot's after this task. All are on one node. */
function copiesAfter(view: StoreView, task: Task): AnonymousCopy[] {
  const mounted = mountedCopies(view, task);
  const inherited = inheritedCopies(view, task);
  // The copies on another node are outdated once the task has served without them.
  if (inherited.some(({ node }) => node.id !== task.nodeId))
    return task.ranAtMs === undefined ? inherited : mounted;
  // A rollback needs the volumes for which this task had no use.
  const unused = inherited.filter(({ Target }) => !mounted.some((copy) => copy.Target === Target));
  return [...mounted, ...unused];
}

function inheritedCopies(view: StoreView, { inheritedVolumes }: UnplacedTask): AnonymousCopy[] {
  if (inheritedVolumes === undefined) return [];
  return anonymousCopies(view.nodes(), ({ Name }) => inheritedVolumes.includes(Name));
}

/** A slot that was scaled away has no task left that knows its volumes. */
function lastCopies(view: StoreView, service: Service, slot: SlotKey): AnonymousCopy[] {
  const name = slotName({ service, slot });
  // A rollback creates a pruned service again, with another id.
  const running = findRecord(view, "deployment", service.frame.Labels?.[STACK_LABEL] ?? "");
  const isRestored = running?.facts.release.RollbackOf !== undefined;
  const copies = anonymousCopies(
    view.nodes(),
    ({ ServiceID, Slot }) => (isRestored || ServiceID === service.id) && Slot === name,
  );
  const lastTaskId = copies.sort(compareUse).at(-1)?.Tasks[0];
  return copies.filter(({ Tasks }) => Tasks[0] === lastTaskId);
}
