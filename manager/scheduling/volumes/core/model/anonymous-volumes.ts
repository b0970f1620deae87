/** The anonymous volumes that nodes report, which of them a slot's next task takes over, and for which it waits. */
import type { AnonymousVolume } from "../../../../../shared/docker-api/node-spec.js";
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { hasDefaultOrder } from "../../../../../shared/model/default-order.js";
import type { Node } from "../../../../../shared/model/node.js";
import { replicaCount } from "../../../../../shared/model/scaling.js";
import { isGlobal, isJob, type Service } from "../../../../../shared/model/service.js";
import { STACK_LABEL, stackOf } from "../../../../../shared/model/stack.js";
import type { Task } from "../../../../../shared/model/task.js";
import { shouldRun } from "../../../../../shared/model/task-state.js";
import {
  anonymousVolumePolicy,
  compareUse,
  INHERITED_VOLUMES_FORMAT,
  isAnonymousMount,
  mountAt,
  tracksAnonymousVolumes,
} from "../../../../../shared/model/volumes/anonymous-volumes.js";
import {
  volumesAreReplicated,
  volumesStay,
} from "../../../../../shared/model/volumes/local-volumes.js";
import { isAutoscaled } from "../../../../../shared/settings/core/replica-range.js";
import { isReadableByManagers } from "../../../../store/core/manager-formats.js";
import type { StoreView } from "../../../../store/core/view.js";
import { findRecord } from "../../../../store/records/core/read-records.js";
import { isComposeProject } from "./compose-projects.js";
import { knowsItsSlot, slotName, type VolumeUser } from "./mounts.js";

export interface AnonymousCopy extends AnonymousVolume {
  readonly node: Node;
}

export function anonymousCopies(
  nodes: readonly Node[],
  matches: (volume: AnonymousVolume) => boolean = () => true,
): AnonymousCopy[] {
  const copies: AnonymousCopy[] = [];
  for (const node of nodes) {
    for (const volume of node.description?.AnonymousVolumes ?? [])
      if (matches(volume)) copies.push({ ...volume, node });
  }
  return copies;
}

/** The anonymous volumes that the task's container has, or had. */
export function mountedCopies(view: StoreView, { id, nodeId }: Task): AnonymousCopy[] {
  const node = nodeId && view.node(nodeId);
  return node ? anonymousCopies([node], ({ Tasks }) => Tasks.includes(id)) : [];
}

/**
 * Whether the tasks of the revision take over the anonymous volumes of their slots. Compose does that
 * and Docker Swarm does not, so the default follows the command that has deployed the stack. It needs
 * no label, and so also holds for the specs that earlier releases of Skep have stored.
 */
export function keepsAnonymousVolumes(
  view: StoreView,
  service: Service,
  revision = service.revision,
): boolean {
  if (isJob(service.frame)) return false;
  const labels = view.revision(service.id, revision)?.template.ContainerSpec?.Labels;
  const policy = anonymousVolumePolicy(labels);
  if (policy !== undefined) return policy === "keep";
  return isComposeProject(view, labels?.[STACK_LABEL]);
}

export function canInherit(view: StoreView, service: Service, revision: number): boolean {
  return (
    keepsAnonymousVolumes(view, service, revision) &&
    isReadableByManagers(view, INHERITED_VOLUMES_FORMAT)
  );
}

/**
 * Whether the service may have the only copy of its data in an anonymous volume. Replicas that are interchangeable
 * cannot, because any of them gets the next request. Neither can tasks that replace each other side by side.
 */
export function waitsForAnonymousVolumes(
  view: StoreView,
  service: Service,
  revision: number,
): boolean {
  const { frame } = service;
  const template = view.revision(service.id, revision)?.template ?? {};
  const labels = template.ContainerSpec?.Labels;
  if (!tracksAnonymousVolumes(labels) || isGlobal(service)) return false;
  if (hasInterchangeableReplicas(service, template) && anonymousVolumePolicy(labels) !== "keep")
    return false;
  if (frame.UpdateConfig?.Order === "start-first" && !hasDefaultOrder(frame, "update"))
    return false;
  if (!volumesStay(frame.Labels) || volumesAreReplicated(frame.Labels)) return false;
  return keepsAnonymousVolumes(view, service, revision);
}

export function hasInterchangeableReplicas({ frame }: Service, template: TaskSpec): boolean {
  return (replicaCount(frame) > 1 || isAutoscaled(frame)) && !knowsItsSlot(template);
}

/** The volumes without which the slot's next task does not start. All are on one node. */
export function awaitedCopies(
  view: StoreView,
  user: VolumeUser,
  revision: number,
): AnonymousCopy[] {
  if (!waitsForAnonymousVolumes(view, user.service, revision)) return [];
  const { Mounts = [] } = view.revision(user.service.id, revision)?.template.ContainerSpec ?? {};
  return copiesToInherit(view, user, revision).filter(({ Target, Untouched }) => {
    const mount = mountAt(Mounts, Target);
    return Untouched !== true && (mount === undefined || isAnonymousMount(mount));
  });
}

/** The volumes for a new task that starts after the others of its slot have stopped. */
export function copiesToInherit(
  view: StoreView,
  user: VolumeUser,
  revision: number,
): AnonymousCopy[] {
  const labels = view.revision(user.service.id, revision)?.template.ContainerSpec?.Labels;
  if (!tracksAnonymousVolumes(labels)) return [];
  const predecessor = lastTask(view, user);
  const copies = predecessor ? copiesAfter(view, predecessor) : lastCopies(view, user);
  return copies.length > 0 && canInherit(view, user.service, revision) ? copies : [];
}

export function inheritedCopies(
  view: StoreView,
  { inheritedVolumes }: { readonly inheritedVolumes?: readonly string[] | undefined },
): AnonymousCopy[] {
  if (inheritedVolumes === undefined) return [];
  return anonymousCopies(view.nodes(), ({ Name }) => inheritedVolumes.includes(Name));
}

/** The oldest task that should run, or else the one that was stopped last. */
function lastTask(view: StoreView, { service, slot }: VolumeUser): Task | undefined {
  const tasks =
    typeof slot === "number"
      ? view.tasksOfSlot(service.id, slot)
      : view.tasksOfNode(slot).filter(({ serviceId }) => serviceId === service.id);
  const ordered = tasks.toSorted((a, b) => a.version - b.version || a.createdAtMs - b.createdAtMs);
  return (
    ordered.find(({ desired }) => shouldRun(desired)) ??
    ordered.findLast(({ desired }) => desired === "shutdown") ??
    ordered.at(-1)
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

/** A slot that was scaled away has no task left that knows its volumes. */
function lastCopies(view: StoreView, user: VolumeUser): AnonymousCopy[] {
  const { service } = user;
  const name = slotName(user);
  // A rollback creates a pruned service again, with another id.
  const running = findRecord(view, "deployment", stackOf(service));
  const isRestored = running?.facts.release.RollbackOf !== undefined;
  const copies = anonymousCopies(
    view.nodes(),
    ({ ServiceID, Slot }) => (isRestored || ServiceID === service.id) && Slot === name,
  );
  const lastTaskId = copies.sort(compareUse).at(-1)?.Tasks[0];
  return copies.filter(({ Tasks }) => Tasks[0] === lastTaskId);
}
