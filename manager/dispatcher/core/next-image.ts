/**
 * Which nodes need the image of a rolling update next: those with the tasks of its next step,
 * because a replacement usually runs on the node of the task that it replaces.
 */
import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import type { TaskTemplate } from "../../../shared/model/assignment.js";
import { containerOptions } from "../../../shared/model/container-options.js";
import type { NodeId, ServiceId } from "../../../shared/model/ids.js";
import { type ImageRequest, imageRequestOf } from "../../../shared/model/image-request.js";
import { nodeAvailability } from "../../../shared/model/node.js";
import { authsFor } from "../../../shared/model/registry-credential.js";
import { registryOfImage } from "../../../shared/model/registry-host.js";
import { canonicalText } from "../../../shared/model/stable-hash.js";
import { parseStoreReference } from "../../../shared/model/stored-image.js";
import { groupBySlot } from "../../orchestration/orchestrator/core/slot.js";
import {
  isUpdateInProgress,
  updateSettings,
} from "../../orchestration/orchestrator/core/updater/update-settings.js";
import type { StoreView } from "../../store/core/view.js";

export interface NextImage {
  readonly request: ImageRequest;
  readonly nodeIds: ReadonlySet<NodeId>;
}

/** @returns undefined unless an update or rollback is in progress */
export function nextImage(view: StoreView, serviceId: ServiceId): NextImage | undefined {
  const service = view.service(serviceId);
  const template = service && view.revision(serviceId, service.revision)?.template;
  if (!service || !template || !isUpdateInProgress(service.update)) return undefined;
  const { revision } = service;
  const nodeIds = groupBySlot(view.tasksOfService(serviceId))
    .flatMap(({ active }) => active.slice(-1))
    .filter((task) => task.revision !== revision)
    .slice(0, updateSettings(service).parallelism)
    .filter((task) =>
      mayPrefetch(view.revision(serviceId, task.revision)?.template ?? {}, template),
    )
    .map(({ nodeId }) => nodeId && view.node(nodeId))
    .filter((node) => node !== undefined)
    .filter((node) => nodeAvailability(node) === "active" && !node.description?.Disk?.Full)
    .map(({ id }) => id);
  return {
    request: requestWithLogins(view, { serviceId, revision, template }),
    nodeIds: new Set(nodeIds),
  };
}

export function requestWithLogins(
  view: StoreView,
  task: Pick<TaskTemplate, "revision" | "serviceId" | "template">,
): ImageRequest {
  const request = imageRequestOf(task);
  const registry = registryOfImage(request.image);
  const credentials = [task.serviceId, registry]
    .map((id) => view.registryCredential(id))
    .filter((credential) => credential !== undefined);
  return { ...request, auths: authsFor(registry, credentials) };
}

export function canBePrefetched({ ContainerSpec }: TaskSpec): boolean {
  const isStored = parseStoreReference(ContainerSpec?.Image ?? "") !== undefined;
  // An image of the cluster is fetched with any policy.
  return isStored || containerOptions(ContainerSpec).pull !== "never";
}

/** A node gets no login that its own task does not need, and no image that it may not run. */
function mayPrefetch(old: TaskSpec, next: TaskSpec): boolean {
  if (!canBePrefetched(next)) return false;
  // The pull would move the tag, also for restarts of the old task if the update fails.
  if (old.ContainerSpec?.Image === next.ContainerSpec?.Image) return false;
  return accessOf(old) === accessOf(next);
}

/** What decides on the login that a task needs, and on the nodes that may run it. */
function accessOf({ ContainerSpec, Placement }: TaskSpec): string {
  return canonicalText([registryOfImage(ContainerSpec?.Image ?? ""), Placement?.Constraints ?? []]);
}
