/** The volumes of a service whose tasks replicate their data. The others fill a member that starts empty. */
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { isAvailable } from "../../../../../shared/model/availability.js";
import { replicatedKey } from "../../../../../shared/model/replicated-volumes.js";
import type { Service } from "../../../../../shared/model/service.js";
import {
  volumesAreReplicated,
  volumesStay,
  writableVolumes,
} from "../../../../../shared/model/volumes/local-volumes.js";
import type { Volume, VolumeCopy } from "../../../../../shared/records/volume.js";
import type { StoreView } from "../../../../store/core/view.js";
import { findVolume, sameNameVolumes } from "../lookup/read-volumes.js";
import {
  borrowsVolumes,
  mountedName,
  sourcesOfName,
  taskMounts,
  userOfTask,
  type VolumeUser,
} from "../model/mounts.js";
import { isLostMember } from "../model/volume-state.js";

/**
 * Whether the slot may start empty although its lost volume has kept copies, because a ready member has the data.
 * One member is enough, unlike for giving a volume up: the copies stay, and a majority may need this very slot.
 */
export function canBeFilled(view: StoreView, volume: Volume, user: VolumeUser): boolean {
  if (!isLostMember(view, volume)) return false;
  // A task must not find a kept copy under the name that it mounts.
  const isInTheWay = ({ name, nodeId, renameTo }: VolumeCopy): boolean =>
    name === volume.name && renameTo === undefined && view.node(nodeId) !== undefined;
  if (volume.copies.some(isInTheWay)) return false;
  const data = volume.memberOf === undefined ? undefined : findVolume(view, volume.memberOf);
  const holders = data?.content?.holders ?? [];
  const lastUsedMs = lastKnownUseMs(view, volume, user);
  // A member that began later may have started empty too, after the loss of all others.
  return copiesOfReadyMembers(view, volume, user).some(
    ({ id, lineage, origin }) => origin.atMs <= lastUsedMs || holders.includes(lineage || id),
  );
}

/** The latest time at which the slot is known to have had its data. */
function lastKnownUseMs(view: StoreView, { copies }: Volume, user: VolumeUser): number {
  const tasks = view
    .tasksOfService(user.service.id)
    .filter((task) => userOfTask(view, task)?.slot === user.slot);
  return Math.max(
    ...copies.map(({ origin, replacedAtMs = 0, role }) =>
      role === "current" ? origin.atMs : replacedAtMs,
    ),
    ...tasks.map(({ ranAtMs = 0 }) => ranAtMs),
  );
}

/** The current copies that the service's ready tasks have in place of this volume. */
function copiesOfReadyMembers(view: StoreView, volume: Volume, user: VolumeUser): VolumeCopy[] {
  const { service } = user;
  const copies: VolumeCopy[] = [];
  const source = sourcesOfName(view, volume.name, service).find(
    (candidate) => (mountedName(candidate, user, undefined) ?? volume.name) === volume.name,
  );
  if (source === undefined || !isReplicated(service, source)) return copies;
  for (const task of view.tasksOfService(service.id)) {
    const node = task.nodeId && view.node(task.nodeId);
    const member = userOfTask(view, task);
    if (node === undefined || member === undefined || !isAvailable(task, node)) continue;
    const name = mountedName(source, member, node) ?? "";
    const { copy } = sameNameVolumes(view, name).byNode.get(node.id) ?? {};
    if (copy?.role === "current" && taskMounts(view, task, name)) copies.push(copy);
  }
  return copies;
}

/** The replicated volumes with the same name for all slots. Two members on one node would write to the same files. */
export function commonMemberSources(service: Service, template: TaskSpec): readonly string[] {
  const sources = writableVolumes(template).filter(
    (source) => isReplicated(service, source) && !source.includes(".Task.Slot"),
  );
  return volumesStay(service.frame.Labels) && !borrowsVolumes(service) ? sources : [];
}

function isReplicated(service: Service, source: string): boolean {
  return volumesAreReplicated(service.frame.Labels) || replicatedKey(service, source) !== undefined;
}
