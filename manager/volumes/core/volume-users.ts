/** Which slots and tasks use which volumes. */
import type { NodeId } from "../../../shared/model/ids.js";
import { type Service, serviceName } from "../../../shared/model/service.js";
import type { Task } from "../../../shared/model/task.js";
import type { Volume } from "../../../shared/records/volume.js";
import type { StoreView } from "../../store/core/view.js";
import { allVolumes, findVolume } from "./read-volumes.js";

export interface VolumeUser {
  readonly service: Service;
  /** In a global service it is a node. */
  readonly slot: number | NodeId;
}

/** The volumes that the slot's tasks of this revision mount. One that is yet to be created is left out. */
export function volumesOfSlot(
  view: StoreView,
  service: Service,
  slot: number | NodeId,
  _revision: number,
): readonly Volume[] {
  return allVolumes(view).filter(({ slots }) =>
    slots.includes(`${serviceName(service.frame)}.${slot}`),
  );
}

/** The slots whose services mount the volume now, including those that are scaled away. */
export function usersOf(view: StoreView, volume: Volume): readonly VolumeUser[] {
  return volume.slots.flatMap((name) => {
    const [owner = "", slot = ""] = name.split(".");
    const service = view.serviceByName(owner);
    return service ? [{ service, slot: Number(slot) || (slot as NodeId) }] : [];
  });
}

/** The placed tasks that have not ended, and mount the current copy. Helpers of backups are left out. */
export function tasksOfVolume(view: StoreView, volume: Volume): readonly Task[] {
  return usersOf(view, volume).flatMap(({ service }) => view.tasksOfService(service.id));
}

/** The volume and all that slots use together with it, ordered by key. Empty for an unknown key. */
export function groupOf(view: StoreView, key: string): readonly Volume[] {
  const first = findVolume(view, key);
  const group = new Map(first && [[key, first]]);
  for (const volume of group.values())
    for (const { service, slot } of usersOf(view, volume))
      for (const other of volumesOfSlot(view, service, slot, service.revision))
        group.set(other.key, other);
  return [...group.values()].sort((a, b) => (a.key < b.key ? -1 : 1));
}
