/** Where the copies of a volume are, and whether they are within reach. */
import { MINUTE_MS } from "../../../../../shared/core/time.js";
import type { NodeId } from "../../../../../shared/model/ids.js";
import { isDown, type Node, nodeHostname } from "../../../../../shared/model/node.js";
import type { Task } from "../../../../../shared/model/task.js";
import type { CopyName } from "../../../../../shared/model/volumes/volume-orders.js";
import type { Volume, VolumeCopy } from "../../../../../shared/records/volume.js";
import type { Part } from "../../../../../shared/records/volume-operation.js";
import { fail, waitUpTo } from "../../../../leader/operations/core/step.js";
import { lastKeptCopy, revertCommand } from "../../../../scheduling/volumes/core/lookup/advice.js";
import { mayBeOutdated } from "../../../../scheduling/volumes/core/lookup/awaited-nodes.js";
import {
  findVolume,
  newVolume,
  nodeOfCopy,
} from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { usersOf } from "../../../../scheduling/volumes/core/lookup/volume-users.js";
import type { VolumeUser } from "../../../../scheduling/volumes/core/model/mounts.js";
import { currentCopy } from "../../../../scheduling/volumes/core/model/volume-state.js";
import { describeAwaited } from "../../../../scheduling/volumes/core/placement/volume-waits.js";
import type { StoreView } from "../../../../store/core/view.js";
import type { Step, VolumePlanningInput } from "./step.js";

export function volumeOf(view: StoreView, key: string): Volume {
  return findVolume(view, key) ?? newVolume(view, key);
}

export function findCopy(
  view: StoreView,
  key: string,
  id: string | undefined,
): VolumeCopy | undefined {
  return findVolume(view, key)?.copies.find((copy) => copy.id === id);
}

/** @throws FailedPreconditionError */
export function copyOfPart(view: StoreView, { copyId, key }: Part): VolumeCopy {
  return findCopy(view, key, copyId) ?? fail(`the copy of ${key} was removed`);
}

/** An agent of release 0.3.0 reports only names. */
export function reportsCopy({ description }: Node, { id, name }: CopyName): boolean {
  const { VolumeDetails: details, Volumes: names = {} } = description ?? {};
  return details === undefined ? Object.hasOwn(names, name) : details[name]?.ID === id;
}

/** Undefined if the node is down or removed, or no longer has the copy. */
export function liveNodeOf(view: StoreView, copy: VolumeCopy | undefined): Node | undefined {
  const node = copy && nodeOfCopy(view, copy);
  if (copy === undefined || node === undefined || isDown(node)) return undefined;
  // A node whose engine has not answered yet reports no volumes, and a rename may hide one for a moment.
  const isUnknown = node.description?.Volumes === undefined || copy.renameTo !== undefined;
  return isUnknown || reportsCopy(node, copy) ? node : undefined;
}

/** The node on which the current copy is within reach. */
export function homeOf(view: StoreView, volume: Volume): Node | undefined {
  return liveNodeOf(view, currentCopy(volume));
}

/** @throws FailedPreconditionError */
export function requireHome(view: StoreView, volume: Volume): Node {
  const home = homeOf(view, volume);
  if (home !== undefined) return home;
  const { key } = volume;
  const current = currentCopy(volume);
  if (current && isDown(nodeOfCopy(view, current))) {
    const otherwise = canRestore(volume)
      ? `, or use a backup with \`skep backup restore ${key}\``
      : "";
    fail(`node ${current.hostname} is down, and has the volume ${key}: bring it back${otherwise}`);
  }
  const kept = lastKeptCopy(view, volume);
  if (kept !== undefined)
    fail(
      `no node has a current copy of the volume ${key}: choose one with ${revertCommand(view, volume, kept)}`,
    );
  return fail(`no node has the volume ${key}`);
}

/** A backup or a move would pass the copy off as the newest content. @throws FailedPreconditionError */
export function checkNotOutdated(view: StoreView, volume: Volume): void {
  if (mayBeOutdated(view, volume)) fail(describeAwaited(view, volume.name, volume));
}

/** A member's backups from before its data was replicated do not count: its key may stand for all members. */
export function canRestore({ backups, memberOf }: Volume): boolean {
  return memberOf === undefined && backups.snapshots.length > 0;
}

/** Whether the volume has options of its driver. A new copy would lack them, and be on the engine's own disk. */
export function hasOptions(view: StoreView, volume: Volume): boolean {
  const reported = homeOf(view, volume)?.description?.VolumeDetails?.[volume.name]?.Options;
  return Object.keys({ ...volume.options.driver, ...reported }).length > 0;
}

/** The slots that use one of the volumes and are not scaled away, each once. */
export function slotsOf(view: StoreView, volumes: readonly Volume[]): readonly VolumeUser[] {
  const users = volumes.flatMap((volume) => usersOf(view, volume));
  const bySlot = new Map(users.map((user) => [`${user.service.id}.${user.slot}`, user]));
  return [...bySlot.values()].filter(
    (user) =>
      user.service.frame.Mode?.Replicated === undefined ||
      tasksOfUser(view, user).some(({ desired }) => desired !== "remove"),
  );
}

export function tasksOfUser(view: StoreView, { service, slot }: VolumeUser): readonly Task[] {
  if (typeof slot === "number") return view.tasksOfSlot(service.id, slot);
  return view.tasksOfNode(slot).filter(({ serviceId }) => serviceId === service.id);
}

/** After an election, nodes take a moment to return. @throws FailedPreconditionError */
export function untilConnected(input: VolumePlanningInput, nodeId: NodeId): Step | undefined {
  const node = input.view.node(nodeId) ?? fail("the node was removed");
  if (node.status.state === "ready") return undefined;
  const name = `node ${nodeHostname(node)}`;
  if (isDown(node)) fail(`${name} is down`);
  return waitUpTo(input, name, MINUTE_MS) ?? fail(`${name} is not connected`);
}
