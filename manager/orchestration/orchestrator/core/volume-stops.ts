/** Which tasks the operations on volumes have stopped. */
import { isBackupHelper } from "../../../../shared/model/backup.js";
import type { Service } from "../../../../shared/model/service.js";
import { waitsForHold } from "../../../../shared/model/task.js";
import type { VolumeOperation } from "../../../../shared/records/volume-operation.js";
import type { StoreView } from "../../../store/core/view.js";
import { allOperations, findVolume } from "../../../volumes/core/read-volumes.js";
import { tasksOfVolume, volumesOfSlot } from "../../../volumes/core/volume-users.js";
import { isOnDownNode } from "./node-eligibility.js";
import type { SlotKey } from "./slot.js";

/** Why no task of this slot and revision may start now; undefined if they may. */
export function stopReason(
  view: StoreView,
  service: Service,
  slot: SlotKey,
  revision: number,
): string | undefined {
  if (isBackupHelper(service.frame)) return undefined;
  for (const { operation, stop } of allOperations(view)) {
    if (stop === undefined) continue;
    const volumes = volumesOfSlot(view, service, slot, revision);
    const volume = volumes.find(({ key }) => stop.volumes.includes(key));
    if (volume !== undefined) return `stopped for the ${operation} of volume "${volume.name}"`;
  }
  return undefined;
}

/** Whether the only tasks on the volumes are those that wait for the hold, or whose node is down. */
export function haveStopped(view: StoreView, { stop }: VolumeOperation): boolean {
  if (stop === undefined) return false;
  return stop.volumes
    .flatMap((key) => findVolume(view, key) ?? [])
    .flatMap((volume) => tasksOfVolume(view, volume))
    .every(
      (task) => (task.holdId === stop.holdId && waitsForHold(task)) || isOnDownNode(view, task),
    );
}
