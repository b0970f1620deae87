/** Must a task stop, or stay stopped, for an operation on its volumes? */
import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import { isBackupHelper } from "../../../../shared/model/backup.js";
import type { NodeId, ServiceId, TaskId } from "../../../../shared/model/ids.js";
import type { Service } from "../../../../shared/model/service.js";
import type { Task } from "../../../../shared/model/task.js";
import { localVolumes } from "../../../../shared/model/volumes/local-volumes.js";
import { sharedVolumes } from "../../../../shared/model/volumes/shared-volumes.js";
import type { Volume } from "../../../../shared/records/volume.js";
import type {
  LocalBackup,
  Move,
  VolumeOperation,
} from "../../../../shared/records/volume-operation.js";
import type { StoreView } from "../../../store/core/view.js";
import { operationsWithStop } from "./lookup/read-operations.js";
import { allOperations, findDistributed, findVolume, operationOf } from "./lookup/read-volumes.js";
import { tasksOfVolume, volumesOfSlot } from "./lookup/volume-users.js";
import { tasksOnShare } from "./model/distributed.js";
import type { VolumeUser } from "./model/mounts.js";
import { isCommitted, isDistributed, nounOf, stopOf } from "./model/operation-kinds.js";

/** Why no task of this slot and revision may start now; undefined if they may. */
export function stopReason(
  view: StoreView,
  service: Service,
  slot: VolumeUser["slot"],
  revision: number,
): string | undefined {
  const template = view.revision(service.id, revision)?.template ?? {};
  if (!canBeStopped(template) || isBackupHelper(service.frame)) return undefined;
  return describeStopped(view, () => [
    ...volumesOfSlot(view, service, slot, revision),
    ...sharedVolumes(template)
      .map((name) => findDistributed(view, name)?.volume)
      .filter((volume) => volume !== undefined),
  ]);
}

/** @param volumes called only while an operation has a stop */
export function describeStopped(
  view: StoreView,
  volumes: () => readonly Volume[],
): string | undefined {
  for (const { operation, stop } of operationsWithStop(view)) {
    const volume = volumes().find(({ key }) => stop.volumes.includes(key));
    if (volume !== undefined)
      return `stopped for the ${nounOf(operation)} of volume "${volume.name}"`;
  }
  return undefined;
}

/** The id of the hold for each task of the service that is placed on a stopped volume. */
export function holdsOfTasks(view: StoreView, serviceId: ServiceId): ReadonlyMap<TaskId, string> {
  const holds = new Map<TaskId, string>();
  if (view.revisions(serviceId).every(({ template }) => !canBeStopped(template))) return holds;
  for (const { stop } of operationsWithStop(view))
    for (const task of tasksOn(view, stop.volumes))
      if (task.serviceId === serviceId) holds.set(task.id, stop.holdId);
  return holds;
}

/** Whether an operation on a volume of the slot has committed. */
export function hasCommittedOperation(
  view: StoreView,
  service: Service,
  slot: VolumeUser["slot"],
  revision: number,
): boolean {
  return volumesOfSlot(view, service, slot, revision).some(({ key }) =>
    isCommitted(operationOf(view, key)),
  );
}

function canBeStopped(template: TaskSpec): boolean {
  return localVolumes(template).length > 0 || sharedVolumes(template).length > 0;
}

/** The tasks of the service that operations are about to stop. `forced`: regardless of its minimum. */
export function claimsOfTasks(
  view: StoreView,
  serviceId: ServiceId,
): ReadonlyMap<TaskId, "admitted" | "forced"> {
  const claims = new Map<TaskId, "admitted" | "forced">();
  for (const operation of allOperations(view))
    for (const task of tasksOn(view, claimedVolumes(operation)))
      if (task.serviceId === serviceId)
        claims.set(task.id, keepsMinimum(operation) ? "admitted" : "forced");
  return claims;
}

/** The volumes whose tasks the operation has stopped, or is about to stop. */
function claimedVolumes(operation: VolumeOperation): readonly string[] {
  const claimed = isBoundByMinimums(operation) ? operation.claimed : undefined;
  return stopOf(operation)?.volumes ?? claimed ?? [];
}

function keepsMinimum(operation: VolumeOperation): boolean {
  return isBoundByMinimums(operation) && operation.ignoresMinimum !== true;
}

/** A restore or a revert repairs data, which may be what keeps the other tasks from being ready. */
export function isBoundByMinimums(operation: VolumeOperation): operation is LocalBackup | Move {
  if (operation.operation === "backup") return !isDistributed(operation);
  return operation.operation === "move";
}

export function tasksOn(view: StoreView, keys: readonly string[]): readonly Task[] {
  return keys
    .map((key) => findVolume(view, key))
    .filter((volume) => volume !== undefined)
    .flatMap((volume) =>
      volume.policy?.distributed ? tasksOnShare(view, volume.name) : tasksOfVolume(view, volume),
    );
}

/** The ids of the holds that each node may keep. */
export function holdsByNode(view: StoreView): ReadonlyMap<NodeId, readonly string[]> {
  const holds = new Map<NodeId, string[]>();
  for (const { operation, stop } of operationsWithStop(view)) {
    const copies = operation.volumes.flatMap((key) => findVolume(view, key)?.copies ?? []);
    for (const nodeId of new Set(copies.map((copy) => copy.nodeId)))
      holds.getOrInsert(nodeId, []).push(stop.holdId);
  }
  return holds;
}
