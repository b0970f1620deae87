/** Which local volumes a slot mounts, and how records name that slot. */
import { Multimap } from "../../../../../shared/core/multimap.js";
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { InvalidArgumentError } from "../../../../../shared/errors/cluster-error.js";
import { isBackupHelper } from "../../../../../shared/model/backup.js";
import type { NodeId, TaskId } from "../../../../../shared/model/ids.js";
import { type Node, nodeHostname } from "../../../../../shared/model/node.js";
import { isOneOff } from "../../../../../shared/model/one-off.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import type { Task } from "../../../../../shared/model/task.js";
import { localVolumes } from "../../../../../shared/model/volumes/local-volumes.js";
import {
  fillPlaceholders,
  placeholderValues,
} from "../../../../../shared/template/core/placeholders.js";
import { NO_SLOT } from "../../../../store/core/slot-index.js";
import type { StoreView } from "../../../../store/core/view.js";

export interface VolumeUser {
  readonly service: Service;
  /** The slot of a global service is a node. */
  readonly slot: number | NodeId;
}

/** `db.1`, or `agent.NODE_ID`. The name stays the same if the service is removed and created again. */
export function slotName({ service, slot }: VolumeUser): string {
  return `${serviceName(service.frame)}.${slot}`;
}

export function parseSlot(name: string): {
  readonly owner: string;
  readonly slot: number | NodeId;
} {
  const dot = name.lastIndexOf(".");
  const slot = name.slice(dot + 1);
  return {
    owner: name.slice(0, dot),
    slot: /^\d{1,10}$/.test(slot) ? Number(slot) : (slot as NodeId),
  };
}

export function isNumbered(name: string): boolean {
  return typeof parseSlot(name).slot === "number";
}

/** Undefined if no service has that name now. */
export function userOfSlot(view: StoreView, name: string): VolumeUser | undefined {
  const { owner, slot } = parseSlot(name);
  const service = view.serviceByName(owner);
  return service && { service, slot };
}

export function userOfTask(
  view: StoreView,
  { nodeId, serviceId, slot }: Task,
): VolumeUser | undefined {
  const service = view.service(serviceId);
  return service && { service, slot: slot === NO_SLOT ? (nodeId ?? slot) : slot };
}

/** Such a service has no part in the records, the groups and the policies of the volumes that it mounts. */
export function borrowsVolumes({ frame }: Service): boolean {
  return isBackupHelper(frame) || isOneOff(frame);
}

/** The sources of the service's mounts, which may have placeholders. A service that only borrows its volumes has none. */
export function sourcesOf(
  view: StoreView,
  service: Service,
  revision = service.revision,
): readonly string[] {
  return borrowsVolumes(service)
    ? []
    : localVolumes(view.revision(service.id, revision)?.template ?? {});
}

/** The sources of the service that can result in the name, once their placeholders are filled. */
export function sourcesOfName(
  view: StoreView,
  name: string,
  service: Service,
  revision = service.revision,
): readonly string[] {
  return borrowsVolumes(service)
    ? []
    : findSources(name, view.revision(service.id, revision)?.template);
}

/** A service can mount hundreds of volumes, so its sources are indexed by name. Those with placeholders have the empty name. */
const sourcesOfTemplate = new WeakMap<TaskSpec, Multimap<string>>();

function findSources(name: string, template: TaskSpec = {}): readonly string[] {
  let sources = sourcesOfTemplate.get(template);
  if (sources === undefined) {
    sources = new Multimap();
    for (const source of localVolumes(template))
      sources.add(hasPlaceholders(source) ? "" : source, source);
    sourcesOfTemplate.set(template, sources);
  }
  return [...sources.get(name), ...sources.get("")];
}

/** Replicas that know their slot are members of a cluster, and are meant to have their own data. */
export function knowsItsSlot({ ContainerSpec }: TaskSpec): boolean {
  const { Env = [], Hostname = "" } = ContainerSpec ?? {};
  return [Hostname, ...Env].some((text) => text.includes(".Task.Slot"));
}

export function hasPlaceholders(source: string): boolean {
  return source.includes("{{");
}

/** Undefined if the name depends on a node and none is given, or if nodes will reject it. */
export function mountedName(
  source: string,
  { service, slot }: VolumeUser,
  node: Node | undefined,
): string | undefined {
  if (!hasPlaceholders(source)) return source;
  if (node === undefined && source.includes(".Node")) return undefined;
  const task = {
    taskId: "" as TaskId,
    serviceId: service.id,
    slot: typeof slot === "number" ? slot : NO_SLOT,
    template: {
      serviceName: serviceName(service.frame),
      serviceLabels: service.frame.Labels ?? {},
    },
  };
  const host = {
    nodeId: node?.id ?? (String(slot) as NodeId),
    hostname: node ? nodeHostname(node) : "",
  };
  try {
    return fillPlaceholders(
      source,
      placeholderValues(task, host, node?.description?.Platform ?? {}),
    );
  } catch (error) {
    if (error instanceof InvalidArgumentError) return undefined;
    throw error;
  }
}

/** The task of a removed service has only its names without placeholders. */
export function namesOfTask(view: StoreView, task: Task): readonly string[] {
  const sources = localVolumes(view.revision(task.serviceId, task.revision)?.template ?? {});
  return namesInTask(view, task, sources);
}

export function taskMounts(view: StoreView, task: Task, name: string): boolean {
  const sources = findSources(name, view.revision(task.serviceId, task.revision)?.template);
  return namesInTask(view, task, sources).includes(name);
}

function namesInTask(view: StoreView, task: Task, sources: readonly string[]): readonly string[] {
  const user = sources.length === 0 ? undefined : userOfTask(view, task);
  if (user === undefined) return sources;
  if (isBackupHelper(user.service.frame)) return [];
  const node = task.nodeId && view.node(task.nodeId);
  return sources
    .map((source) => mountedName(source, user, node))
    .filter((name) => name !== undefined);
}
