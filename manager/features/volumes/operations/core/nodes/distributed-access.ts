/** The tasks and the nodes through which an operation reaches replicated or shared data. */
import { preferring } from "../../../../../../shared/core/choose.js";
import { isAvailable } from "../../../../../../shared/model/availability.js";
import { matchesNode, parseConstraints } from "../../../../../../shared/model/constraint.js";
import type { DiskPlace } from "../../../../../../shared/model/disk-room.js";
import {
  isDown,
  isUnconfirmed,
  type Node,
  nodeAvailability,
  nodeHostname,
} from "../../../../../../shared/model/node.js";
import { hasPrimaryCheck, primaryOf } from "../../../../../../shared/model/primary.js";
import { readinessCheck } from "../../../../../../shared/model/readiness.js";
import { holdsResources } from "../../../../../../shared/model/resources.js";
import { serviceName } from "../../../../../../shared/model/service.js";
import type { Task } from "../../../../../../shared/model/task.js";
import { fail } from "../../../../../leader/operations/core/step.js";
import type { DistributedData } from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { mountOf, tasksOnShare } from "../../../../../scheduling/volumes/core/model/distributed.js";
import { mountedName } from "../../../../../scheduling/volumes/core/model/mounts.js";
import { reportOf } from "../../../../../scheduling/volumes/core/model/reports.js";
import type { StoreView } from "../../../../../store/core/view.js";

export interface Access {
  /** Where restic runs. */
  readonly node: Node;
  /** Where the dump and the load run. */
  readonly task?: Task;
}

/**
 * The ready tasks that mount the volume. The primary comes first, because only it is sure to have every
 * acknowledged write. The oldest task follows, because a new one may still be catching up.
 */
export function readyMembers(view: StoreView, data: DistributedData): readonly Required<Access>[] {
  const { service, source } = data;
  const primary = primaryOf(view, service.id);
  const primaryFirst = preferring((task: Task) => task.id === primary?.id);
  const tasks = view
    .tasksOfService(service.id)
    .filter(({ revision }) => mountOf(view, service, source, revision))
    .sort((a, b) => primaryFirst(a, b) || a.createdAtMs - b.createdAtMs || bySlot(a, b));
  const members: Required<Access>[] = [];
  for (const task of tasks) {
    const node = task.nodeId && view.node(task.nodeId);
    if (node !== undefined && isAvailable(task, node)) members.push({ node, task });
  }
  return members;
}

/**
 * The members that a backup tries. A standby comes first, which spares the primary, but only where a readiness
 * command or path can tell that it follows. The primary is next, because a standby may end a long query.
 */
export function dumpingMembers(
  view: StoreView,
  data: DistributedData,
): readonly Required<Access>[] {
  const members = readyMembers(view, data);
  if (primaryOf(view, data.service.id) === undefined) return members;
  const standby = members.find(({ task }) => {
    const { template = {} } = view.revision(task.serviceId, task.revision) ?? {};
    const { probes = [] } = readinessCheck(template) ?? {};
    return task.status.role?.claim === "standby" && probes.some(({ kind }) => kind !== "tcp");
  });
  return standby === undefined
    ? members
    : [standby, ...members.filter((member) => member !== standby)];
}

/** The volumes of the members whose nodes are up, also of those that are not ready. A share has none. */
export function memberVolumes(view: StoreView, data: DistributedData): readonly DiskPlace[] {
  const { kind, service, source } = data;
  if (kind === "shared") return [];
  const tasks = view
    .tasksOfService(service.id)
    .filter((task) => holdsResources(task) && mountOf(view, service, source, task.revision))
    .sort(bySlot);
  const places: DiskPlace[] = [];
  for (const { nodeId, slot } of tasks) {
    const node = nodeId && view.node(nodeId);
    if (node === undefined || isDown(node)) continue;
    const volume = mountedName(source, { service, slot }, node);
    if (volume !== undefined) places.push({ nodeId: node.id, volume });
  }
  return places;
}

function bySlot(a: Task, b: Task): number {
  return a.slot - b.slot || (a.id < b.id ? -1 : 1);
}

/** The primary, or all ready members of a service that has no check for that role. */
export function writingMembers(
  view: StoreView,
  data: DistributedData,
): readonly Required<Access>[] {
  const members = readyMembers(view, data);
  if (!needsPrimary(view, data)) return members;
  const primary = primaryOf(view, data.service.id);
  return members.filter(({ task }) => task.id === primary?.id);
}

/** The connected nodes that the service's constraints allow. Those that run it have its image and its share, and come first. */
export function eligibleNodes(view: StoreView, data: DistributedData): readonly Node[] {
  const { id, revision } = data.service;
  const constraints = parseConstraints(
    view.revision(id, revision)?.template.Placement?.Constraints ?? [],
  );
  const used = new Set(readyMembers(view, data).map(({ node }) => node.id));
  const byPreference = preferring<Node>(
    (node) => used.has(node.id),
    (node) => used.has(node.id) || nodeAvailability(node) === "active",
  );
  return view
    .nodes()
    .filter((node) => node.status.state === "ready" && !isUnconfirmed(node))
    .filter((node) => matchesNode(constraints, node))
    .sort((a, b) => byPreference(a, b) || (a.id < b.id ? -1 : 1));
}

/**
 * The engine mounts an existing volume as it is, whatever options a task asks for.
 * @throws FailedPreconditionError
 */
export function checkTasksUseShare(view: StoreView, name: string): void {
  for (const { nodeId } of tasksOnShare(view, name)) {
    const node = nodeId && view.node(nodeId);
    if (node?.status.state === "ready" && reportOf(node, name))
      fail(
        `the tasks on ${nodeHostname(node)} use a local volume ${name} in place of the share: give the shared volume another name`,
      );
  }
}

export function describeNoMember(view: StoreView, data: DistributedData): string {
  const lacking =
    readyMembers(view, data).length > 0 && needsPrimary(view, data) ? "primary" : "task";
  return `service ${serviceName(data.service.frame)} has no ready ${lacking} that mounts the volume`;
}

function needsPrimary(view: StoreView, { service }: DistributedData): boolean {
  return hasPrimaryCheck(view.revision(service.id, service.revision)?.template);
}
