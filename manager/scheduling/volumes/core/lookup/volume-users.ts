/** Which slots and tasks use which volumes. */
import { matchesNode, parseConstraints } from "../../../../../shared/model/constraint.js";
import type { NodeId } from "../../../../../shared/model/ids.js";
import type { Node } from "../../../../../shared/model/node.js";
import { isGlobal, type Service } from "../../../../../shared/model/service.js";
import { isPlaced, type Task } from "../../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../../shared/model/task-state.js";
import { hasOneCopy } from "../../../../../shared/model/volumes/local-volumes.js";
import type { Volume } from "../../../../../shared/records/volume.js";
import type { StoreView } from "../../../../store/core/view.js";
import {
  mountedName,
  slotName,
  sourcesOf,
  sourcesOfName,
  taskMounts,
  userOfSlot,
  type VolumeUser,
} from "../model/mounts.js";
import { currentCopy, currentNode } from "../model/volume-state.js";
import { sameNameVolumes } from "./read-volumes.js";
import { VolumeIndex } from "./volume-index.js";

/** The names that the slot mounts. A name that depends on the node is left out until the slot has such a volume. */
export function namesOfSlot(
  view: StoreView,
  user: VolumeUser,
  revision: number,
  sources = sourcesOf(view, user.service, revision),
): readonly string[] {
  const node = typeof user.slot === "number" ? undefined : view.node(user.slot);
  const names = sources
    .map((source) => mountedName(source, user, node) ?? nameOnOwnNode(view, user, source))
    .filter((name) => name !== undefined);
  return [...new Set(names)];
}

/** Resolves a name that depends on the node, by the node on which the slot has its volume. */
function nameOnOwnNode(view: StoreView, user: VolumeUser, source: string): string | undefined {
  const { service, slot } = user;
  if (typeof slot !== "number") return undefined;
  const firstNameOn = (nodes: readonly (Node | undefined)[]): string | undefined => {
    for (const node of nodes) {
      if (node === undefined) continue;
      const name = mountedName(source, user, node);
      if (name !== undefined && sameNameVolumes(view, name).byNode.has(node.id)) return name;
    }
    return undefined;
  };
  const newestFirst = view.tasksOfSlot(service.id, slot).toSorted((a, b) => b.version - a.version);
  const ofTasks = newestFirst.map(({ nodeId }) => nodeId && view.node(nodeId));
  const withLabel = view
    .index(VolumeIndex)
    .nodesOfLabel(slotName(user))
    .map((id) => view.node(id));
  const name = firstNameOn([...ofTasks, ...withLabel]);
  // A single replica also takes a volume that was made by hand.
  return name === undefined && hasOneCopy(service) ? firstNameOn(view.nodes()) : name;
}

/** The volumes that the slot's tasks of this revision mount. A volume that is yet to be created is left out. */
export function volumesOfSlot(
  view: StoreView,
  service: Service,
  slot: number | NodeId,
  revision: number,
  sources = sourcesOf(view, service, revision),
): readonly Volume[] {
  const user = { service, slot };
  return namesOfSlot(view, user, revision, sources)
    .map((name) => volumeOfSlot(view, user, revision, name))
    .filter((volume) => volume !== undefined);
}

function volumeOfSlot(
  view: StoreView,
  user: VolumeUser,
  revision: number,
  name: string,
): Volume | undefined {
  const { service, slot } = user;
  const sameName = sameNameVolumes(view, name);
  const own = sameName.bySlot.get(slotName(user));
  if (typeof slot !== "number") {
    const present = sameName.byNode.get(slot);
    return present?.copy.role === "current" ? present.volume : own;
  }
  if (own !== undefined || slot !== 1 || sameName.all.length > 1) return own;
  // A service that has not run yet will use the only volume of that name.
  const constraints = parseConstraints(
    view.revision(service.id, revision)?.template.Placement?.Constraints ?? [],
  );
  return sameName.foreignTo(service).find((volume) => {
    const node = currentNode(view, volume);
    return node === undefined || matchesNode(constraints, node);
  });
}

export function volumesOfUser(view: StoreView, user: VolumeUser): readonly Volume[] {
  return revisionsOf(view, user).flatMap((revision) =>
    volumesOfSlot(view, user.service, user.slot, revision),
  );
}

function uses(view: StoreView, user: VolumeUser, { key, name }: Volume): boolean {
  const { service, slot } = user;
  return revisionsOf(view, user).some((revision) => {
    const sources = sourcesOfName(view, name, service, revision);
    return volumesOfSlot(view, service, slot, revision, sources).some(
      (volume) => volume.key === key,
    );
  });
}

/** While an update is paused or holds at canaries, a task is replaced by one of its own, earlier revision. */
function revisionsOf(view: StoreView, { service, slot }: VolumeUser): readonly number[] {
  const tasks = typeof slot === "number" ? view.tasksOfSlot(service.id, slot) : [];
  const active = tasks.filter(
    ({ desired, status }) => shouldRun(desired) && !isTerminal(status.state),
  );
  return [...new Set([service, ...active].map(({ revision }) => revision))];
}

/** The slots whose services mount the volume now, including those that are scaled away. */
export function usersOf(view: StoreView, volume: Volume): readonly VolumeUser[] {
  const services = view.index(VolumeIndex).servicesOf(volume.name);
  const slots = new Set([
    ...volume.slots,
    ...services.map((service) => slotName({ service, slot: 1 })),
  ]);
  return [...slots]
    .map((slot) => userOfSlot(view, slot))
    .filter((user) => user !== undefined)
    .filter(({ service, slot }) =>
      isGlobal(service) ? typeof slot !== "number" : typeof slot === "number",
    )
    .filter((user) => uses(view, user, volume));
}

/** The placed tasks that have not ended, and mount the current copy. Helpers of backups are left out. */
export function tasksOfVolume(view: StoreView, volume: Volume): readonly Task[] {
  const copy = currentCopy(volume);
  return (copy === undefined ? [] : view.tasksOfNode(copy.nodeId)).filter(
    (task) =>
      isPlaced(task) && !isTerminal(task.status.state) && taskMounts(view, task, volume.name),
  );
}
