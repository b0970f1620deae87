/** Why the services of some volumes could not run together on a node. The scheduler's filters decide. */
import { isBackupHelper } from "../../../../../../shared/model/backup.js";
import { matchesNode, parseConstraints } from "../../../../../../shared/model/constraint.js";
import { needsIpsec } from "../../../../../../shared/model/encryption-switch.js";
import type { ServiceId } from "../../../../../../shared/model/ids.js";
import {
  isDown,
  type Node,
  nodeAvailability,
  nodeHostname,
} from "../../../../../../shared/model/node.js";
import { holdsResources } from "../../../../../../shared/model/resources.js";
import { isJob, type Service, serviceName } from "../../../../../../shared/model/service.js";
import { parseStoreReference } from "../../../../../../shared/model/stored-image.js";
import type { Task } from "../../../../../../shared/model/task.js";
import { shouldRun } from "../../../../../../shared/model/task-state.js";
import { canReachNetwork } from "../../../../../../shared/model/volumes/host-directories.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import type { VolumeOperation } from "../../../../../../shared/records/volume-operation.js";
import { type Demand, demandOf } from "../../../../../scheduling/core/demand.js";
import type { FilterFailure } from "../../../../../scheduling/core/filter-failure.js";
import { filterFailures } from "../../../../../scheduling/core/filters.js";
import { NodeLoad } from "../../../../../scheduling/core/node-load.js";
import {
  adviseRelocation,
  describeTie,
  directoryTies,
} from "../../../../../scheduling/volumes/core/directories/host-ties.js";
import { allOperations } from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { usersOf } from "../../../../../scheduling/volumes/core/lookup/volume-users.js";
import type { VolumeUser } from "../../../../../scheduling/volumes/core/model/mounts.js";
import { networkDirectories } from "../../../../../scheduling/volumes/core/volume-demands.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { holdersOf } from "../../../../images/core/image-use.js";
import { slotsOf, tasksOfUser, volumeOf } from "../copies.js";

export function constraintRefusal(
  view: StoreView,
  volumes: readonly Volume[],
  node: Node,
): string | undefined {
  const user = volumes
    .flatMap((volume) => usersOf(view, volume))
    .find(({ service }) => !isAllowed(view, service, node));
  return (
    user &&
    `the constraints of service ${serviceName(user.service.frame)} exclude node ${nodeHostname(node)}`
  );
}

/** A service would wait with its volumes on one host and its directories on another. */
export function directoryRefusal(
  view: StoreView,
  volumes: readonly Volume[],
  node: Node,
): string | undefined {
  const host = nodeHostname(node);
  for (const user of slotsOf(view, volumes)) {
    const { frame, id, revision } = user.service;
    const name = `service ${serviceName(frame)}`;
    const tie = directoryTies(view, user, revision).find(({ nodeId }) => nodeId !== node.id);
    if (tie !== undefined)
      return `${name} also needs the ${describeTie(tie)} of ${tie.hostname}: first, ${adviseRelocation(view, tie, host)}`;
    const unmounted = networkDirectories(view, id, revision).find(
      (path) => !canReachNetwork(node.description, path),
    );
    if (unmounted !== undefined)
      return `${name} needs the network file system of ${unmounted}, which ${host} has not mounted`;
  }
  return undefined;
}

/** The slots that other operations are bringing to the node count as if they were there. */
export function roomRefusal(
  view: StoreView,
  volumes: readonly Volume[],
  node: Node,
): string | undefined {
  const encrypted = view.networks().filter(needsIpsec);
  // The operation waits for a node that has yet to connect to a new leader.
  const load = new NodeLoad({ ...node, status: { ...node.status, state: "ready" } }, 0);
  const demandOfRevision = (id: ServiceId, number: number): Demand | undefined => {
    const revision = view.revision(id, number);
    return revision && demandOf(revision, encrypted);
  };
  const addExisting = ({ generics, revision, serviceId }: Task): void => {
    const demand = demandOfRevision(serviceId, revision);
    if (demand === undefined) return;
    load.reserve(demand, generics);
    load.countTask(serviceId, 1);
  };
  const addIfItFits = ({ id, revision }: Service): FilterFailure | undefined => {
    const demand = demandOfRevision(id, revision);
    if (demand === undefined) return undefined;
    const [failure] = filterFailures(load, demand, id);
    if (failure !== undefined) return failure;
    load.reserve(demand, load.chooseGenerics(demand.generics));
    load.countTask(id, 1);
    return undefined;
  };
  const isThere = (task: Task): boolean => task.nodeId === node.id && holdsResources(task);
  const slotsToCome = (group: readonly Volume[]): VolumeUser[] =>
    slotsOf(view, group).filter((user) => !tasksOfUser(view, user).some(isThere));
  for (const task of view.tasksOfNode(node.id).filter(isThere))
    if (!isBackupHelper(view.service(task.serviceId)?.frame)) addExisting(task);
  const others = allOperations(view)
    .filter((operation) => isBoundFor(operation, node))
    .flatMap((operation) => operation.volumes)
    .filter((key) => volumes.every((own) => own.key !== key));
  for (const { service } of slotsToCome(others.map((key) => volumeOf(view, key))))
    addIfItFits(service);
  for (const { service, slot } of slotsToCome(volumes)) {
    const name = `service ${serviceName(service.frame)}`;
    const own = typeof slot === "number" || slot === node.id ? undefined : view.node(slot);
    if (own && !isDown(own) && nodeAvailability(own) !== "drain" && isAllowed(view, service, own))
      return `${name} is global, and its task on ${nodeHostname(own)} needs the volume`;
    const failure = addIfItFits(service);
    if (failure) return `${name} cannot run on node ${nodeHostname(node)}, which ${failure.reason}`;
  }
  return undefined;
}

/** Skep knows whether a node can get an image only if it is one of the cluster's own. */
export function imageRefusal(view: StoreView, volumes: readonly Volume[]): string | undefined {
  const user = slotsOf(view, volumes).find(({ service }) => {
    const { ContainerSpec } = view.revision(service.id, service.revision)?.template ?? {};
    const digest = parseStoreReference(ContainerSpec?.Image ?? "")?.digest;
    if (digest === undefined) return false;
    const image = view.image(digest);
    return image === undefined || holdersOf(view, image).every((id) => isDown(view.node(id)));
  });
  return (
    user && `no manager that is up has the image of service ${serviceName(user.service.frame)}`
  );
}

/** Why a recovery would not bring the services back, on whichever node. */
export function serviceRefusal(view: StoreView, volumes: readonly Volume[]): string | undefined {
  const slots = slotsOf(view, volumes);
  const global = slots.find(({ slot }) => typeof slot !== "number");
  if (global)
    return `service ${serviceName(global.service.frame)} is global, and its task cannot change its node`;
  const single = slots.find(
    ({ service, slot }) =>
      !isJob(service.frame) &&
      view.revision(service.id, service.revision)?.template.RestartPolicy?.Condition === "none" &&
      tasksOfUser(view, { service, slot }).some(({ desired }) => shouldRun(desired)),
  );
  if (single) return `service ${serviceName(single.service.frame)} is not restarted by its policy`;
  return slots.length === 0 ? "no service would start on it" : undefined;
}

/** Whether the operation puts its volumes on the node. */
export function isBoundFor(operation: VolumeOperation | undefined, node: Node): boolean {
  return (
    operation?.nodeId === node.id && ["restore", "move", "revert"].includes(operation.operation)
  );
}

function isAllowed(view: StoreView, service: Service, node: Node): boolean {
  const template = view.revision(service.id, service.revision)?.template;
  return matchesNode(parseConstraints(template?.Placement?.Constraints ?? []), node);
}
