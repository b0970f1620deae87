/** Which slots and tasks use which volumes. */
import { matchesNode, parseConstraints } from "../../../../shared/model/constraint.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import type { Node } from "../../../../shared/model/node.js";
import { isGlobal, type Service } from "../../../../shared/model/service.js";
import { isPlaced, type Task } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import { hasOneCopy } from "../../../../shared/model/volumes/local-volumes.js";
import type { Volume } from "../../../../shared/records/volume.js";
import type { StoreView } from "../../../store/core/view.js";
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
import { namesakesOf } from "./read-volumes.js";
import { VolumeIndex } from "./volume-index.js";

/** The names that the slot mounts. One that depends on the node is left out until the slot has such a volume. */
export function namesOfSlot(
  view: StoreView,
  user: VolumeUser,
  revision: number,
  sources = sourcesOf(view, user.service, revision),
): readonly string[] {
  const node = typeof user.slot === "number" ? undefined : view.node(user.slot);
  const names = sources.flatMap(
    (source) => mountedName(source, user, node) ?? nameOnOwnNode(view, user, source) ?? [],
  );
  return [...new Set(names)];
}

function nameOnOwnNode(view: StoreView, user: VolumeUser, source: string): string | undefined {
  const { service, slot } = user;
  if (typeof slot !== "number") return undefined;
  const nameOn = (nodes: readonly Node[]): string | undefined =>
    nodes.flatMap((node) => {
      const name = mountedName(source, user, node);
      return name !== undefined && namesakesOf(view, name).byNode.has(node.id) ? [name] : [];
    })[0];
  const tasks = view.tasksOfSlot(service.id, slot).toSorted((a, b) => b.version - a.version);
  const ids = [
    ...tasks.flatMap(({ nodeId }) => nodeId ?? []),
    ...view.index(VolumeIndex).nodesOfLabel(slotName(user)),
  ];
  return (
    nameOn(ids.flatMap((id) => view.node(id) ?? [])) ??
    nameOn(hasOneCopy(service) ? view.nodes() : [])
  );
}

/** The volumes that the slot's tasks of this revision mount. One that is yet to be created is left out. */
export function volumesOfSlot(
  view: StoreView,
  service: Service,
  slot: number | NodeId,
  revision: number,
  sources = sourcesOf(view, service, revision),
): readonly Volume[] {
  const user = { service, slot };
  return namesOfSlot(view, user, revision, sources).flatMap((name) => {
    const namesakes = namesakesOf(view, name);
    const own = namesakes.bySlot.get(slotName(user));
    if (typeof slot !== "number") {
      const present = namesakes.byNode.get(slot);
      return (present?.copy.role === "current" ? present.volume : own) ?? [];
    }
    if (own !== undefined || slot !== 1 || namesakes.all.length > 1) return own ?? [];
    // A service that has not run yet will use the only volume of that name.
    const constraints = parseConstraints(
      view.revision(service.id, revision)?.template.Placement?.Constraints ?? [],
    );
    return namesakes.foreignTo(service).filter((volume) => {
      const node = currentNode(view, volume);
      return node === undefined || matchesNode(constraints, node);
    });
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
    return volumesOfSlot(view, service, slot, revision, sources).some((one) => one.key === key);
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
    .flatMap((slot) => userOfSlot(view, slot) ?? [])
    .filter(({ service, slot }) => isGlobal(service) !== (typeof slot === "number"))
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
