/**
 * Where may the task of a slot run? On the node that has its local volumes, its directories or its anonymous
 * volumes. A new task of the slot is bound to that node, so that it does not start elsewhere without its data.
 */
import { matchesNode, parseConstraints } from "../../../../shared/model/constraint.js";
import { isOneOff } from "../../../../shared/model/one-off.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import { isHeldBack, isPlaced, type Task } from "../../../../shared/model/task.js";
import { isTerminal, observedRank, shouldRun } from "../../../../shared/model/task-state.js";
import { hostDirectories } from "../../../../shared/model/volumes/host-directories.js";
import {
  hasOneCopy,
  localVolumes,
  volumesStay,
} from "../../../../shared/model/volumes/local-volumes.js";
import type { StoreView } from "../../../store/core/view.js";
import { DirectoryIndex } from "./directories/directory-index.js";
import {
  anonymousTie,
  chosenNodeId,
  conflictingNode,
  directoryTies,
  type HostTie,
} from "./directories/host-ties.js";
import { awaitedNodes } from "./lookup/awaited-nodes.js";
import { blockingOperationOf, sameNameVolumes } from "./lookup/read-volumes.js";
import { namesOfSlot } from "./lookup/volume-users.js";
import { waitsForAnonymousVolumes } from "./model/anonymous-volumes.js";
import { namesOfTask, slotName, sourcesOf, userOfTask, type VolumeUser } from "./model/mounts.js";
import { currentCopy } from "./model/volume-state.js";
import { oneOffPlace } from "./placement/one-off-place.js";
import { ANYWHERE, SlotPlacement, type VolumePlace } from "./placement/slot-placement.js";
import type { SlotVolumes } from "./placement/slot-volumes.js";
import { volumePeers } from "./placement/volume-peers.js";
import { waitForReports, withDirectories } from "./placement/with-directories.js";
import { stopReason } from "./volume-stops.js";

export type { VolumePlace };

export function volumePlace(
  view: StoreView,
  service: Service,
  slot: VolumeUser["slot"],
  revision: number,
): VolumePlace {
  const place = recordedPlace(view, service, slot, revision);
  if (typeof slot !== "number" || awaitedNodes(view).length === 0) return place;
  const user = { service, slot };
  // What the state knows of directories may be outdated, and so may any advice that follows from it.
  const wait = place.wait?.for === "backup" ? undefined : waitForReports(view, user, revision);
  if (wait !== undefined) return { ...place, wait };
  const sources = isOneOff(service.frame)
    ? localVolumes(view.revision(service.id, revision)?.template ?? {})
    : sourcesOf(view, service, revision);
  const names = namesOfSlot(view, user, revision, sources);
  return new SlotPlacement(view, user, revision).awaitingNodes(place, names);
}

/** Whether the task has a node, but must not start there yet. Only a restored state has such tasks. */
export function startsTooEarly(view: StoreView, task: Task): boolean {
  if (awaitedNodes(view).length === 0 || !isPlaced(task)) return false;
  if (observedRank(task.status.state) >= observedRank("running")) return false;
  const user = userOfTask(view, task);
  if (user === undefined || isOneOff(user.service.frame)) return false;
  if (waitForReports(view, user, task.revision) !== undefined) return true;
  const { nodeId, wait } = volumePlace(view, user.service, user.slot, task.revision);
  return nodeId !== undefined && wait !== undefined;
}

function recordedPlace(
  view: StoreView,
  service: Service,
  slot: VolumeUser["slot"],
  revision: number,
): VolumePlace {
  const stopped = stopReason(view, service, slot, revision);
  if (stopped !== undefined) return { wait: { for: "backup", reason: stopped } };
  const user = { service, slot };
  const named = placeOfNamedVolumes(view, user, revision);
  if (typeof slot !== "number") return named;
  const place = withDirectories(view, user, revision, named);
  const tie = place === ANYWHERE ? anonymousTie(view, user, revision) : undefined;
  return tie === undefined ? place : { nodeId: tie.nodeId };
}

/** Whether `volumePlace` can bind any task of the revision. It spares large services a look at each slot. */
export function mayStayOnNode(view: StoreView, service: Service, revision: number): boolean {
  const template = view.revision(service.id, revision)?.template ?? {};
  return (
    localVolumes(template).length > 0 ||
    hostDirectories(template).length > 0 ||
    waitsForAnonymousVolumes(view, service, revision)
  );
}

/** Whether `usesWrongCopy` can hold for a task of the service that has no volumes. */
export function mayLeaveDirectories(view: StoreView, service: Service): boolean {
  const directories = view.index(DirectoryIndex);
  const name = serviceName(service.frame);
  return directories.isRelocated(name) || directories.hasConflict(name);
}

/** The directories or the anonymous volumes that decide the slot's node. Named volumes take precedence over anonymous ones. */
export function tieOfSlot(
  view: StoreView,
  user: VolumeUser,
  revision: number,
): HostTie | undefined {
  if (typeof user.slot !== "number") return undefined;
  const [ofDirectories] = directoryTies(view, user, revision);
  const tie = ofDirectories ?? anonymousTie(view, user, revision);
  if (tie?.kind !== "anonymous volume") return tie;
  const isDecided =
    chosenNodeId(view, user) !== undefined ||
    placeOfNamedVolumes(view, user, revision) !== ANYWHERE;
  return isDecided ? undefined : tie;
}

function placeOfNamedVolumes(
  view: StoreView,
  { service, slot }: VolumeUser,
  revision: number,
): VolumePlace {
  if (isOneOff(service.frame)) {
    const template = view.revision(service.id, revision)?.template ?? {};
    const known = oneOffPlace(view, service);
    return known === ANYWHERE ? placeOfPeers(view, { service, slot: 1, template }) : known;
  }
  if (sourcesOf(view, service, revision).length === 0) return ANYWHERE;
  const place = new SlotPlacement(view, { service, slot }, revision).decide();
  // In a global service the node is the slot.
  if (typeof slot !== "number") return place.wait === undefined ? ANYWHERE : place;
  if (!volumesStay(service.frame.Labels)) return place;
  const volumes = { service, slot, template: view.revision(service.id, revision)?.template ?? {} };
  return (
    placeWithoutReport(view, volumes) ?? (place === ANYWHERE ? placeOfPeers(view, volumes) : place)
  );
}

/**
 * Whether the task has mounted another copy than its slot's current one, or a user has relocated its slot, or must
 * choose between its directories. An operation stops its tasks itself.
 */
export function usesWrongCopy(view: StoreView, task: Task): boolean {
  if (!isPlaced(task) || isTerminal(task.status.state)) return false;
  const user = userOfTask(view, task);
  if (user === undefined) return false;
  if ((chosenNodeId(view, user) ?? task.nodeId) !== task.nodeId) return true;
  if (hasConflictingDirectories(view, user, task.revision)) return true;
  return namesOfTask(view, task).some((name) => {
    const { byNode, bySlot } = sameNameVolumes(view, name);
    const present = task.nodeId && byNode.get(task.nodeId);
    if (present === undefined) return false;
    const { key } = bySlot.get(slotName(user)) ?? present.volume;
    const isWrong = present.copy.role === "kept" || key !== present.volume.key;
    return isWrong && blockingOperationOf(view, key) === undefined;
  });
}

function hasConflictingDirectories(view: StoreView, user: VolumeUser, revision: number): boolean {
  if (!view.index(DirectoryIndex).hasConflict(serviceName(user.service.frame))) return false;
  const [tie] = directoryTies(view, user, revision);
  return tie !== undefined && conflictingNode(view, tie) !== undefined;
}

/** Whether the task must stay on its node, because the volumes of its slot are there. */
export function staysOnNode(view: StoreView, task: Task, revision = task.revision): boolean {
  if (!isPlaced(task) || isTerminal(task.status.state)) return false;
  const user = userOfTask(view, task);
  if (user === undefined) return false;
  return task.nodeId === volumePlace(view, user.service, user.slot, revision).nodeId;
}

/** Release 0.1.0 reports no volumes, so they have no records: its node has those of the slot's last task. */
function placeWithoutReport(
  view: StoreView,
  { service, slot, template }: SlotVolumes,
): VolumePlace | undefined {
  // A waiting task was bound because of an earlier one.
  const [last] = view
    .tasksOfSlot(service.id, slot)
    .filter(
      (task) => task.ranAtMs !== undefined || (!isPlaced(task) && task.relieves === undefined),
    )
    .sort((a, b) => b.version - a.version || b.createdAtMs - a.createdAtMs)
    .map(({ nodeId }) => nodeId && view.node(nodeId))
    .filter((node) => node !== undefined);
  if (last === undefined || last.description?.Volumes !== undefined) return undefined;
  const isKnown = (name: string): boolean => {
    const { all, bySlot } = sameNameVolumes(view, name);
    return (
      bySlot.has(slotName({ service, slot })) ||
      all.some((volume) => currentCopy(volume)?.origin.kind === "archive")
    );
  };
  return localVolumes(template).some(isKnown) ? undefined : { nodeId: last.id };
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
