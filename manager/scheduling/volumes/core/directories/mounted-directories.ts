/** Which directories of hosts a service must stay with, according to its mounts and its labels. */
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { isBackupHelper } from "../../../../../shared/model/backup.js";
import { ONE_OFF_LABEL } from "../../../../../shared/model/one-off.js";
import { hasMembers } from "../../../../../shared/model/replicated-volumes.js";
import { isGlobal, type Service } from "../../../../../shared/model/service.js";
import { DIRECTORIES } from "../../../../../shared/model/settings/table/volumes.js";
import { STACK_LABEL } from "../../../../../shared/model/stack.js";
import {
  hostDirectories,
  type HostDirectory,
  pathsOverlap,
  unsharedDirectories,
} from "../../../../../shared/model/volumes/host-directories.js";
import type { UsedDirectory } from "../../../../../shared/records/directories.js";
import type { StoreView } from "../../../../store/core/view.js";
import { findRecord } from "../../../../store/records/core/read-records.js";
import { isComposeProject } from "../model/compose-projects.js";
import {
  knowsItsSlot,
  mountedName,
  parseSlot,
  slotName,
  type VolumeUser,
} from "../model/mounts.js";

export interface SlotDirectory extends UsedDirectory {
  readonly slot: string;
}

/** The directories of the slot's revision, without those that the user has declared to be the same everywhere. */
export function mountedDirectories(
  view: StoreView,
  user: VolumeUser,
  revision: number,
): readonly HostDirectory[] {
  const template = view.revision(user.service.id, revision)?.template;
  if (hostDirectories(template).length === 0) return [];
  const { frame } = user.service;
  const original = view.serviceByName(frame.Labels?.[ONE_OFF_LABEL] ?? "") ?? user.service;
  if (!directoriesStay(view, original)) return [];
  return unsharedDirectories(template, original.frame.Labels).map(({ isWritten, path }) => ({
    path: mountedName(path, user, undefined) ?? path,
    isWritten,
  }));
}

/**
 * `skep deploy` sets the label. Its earlier releases did not, so the stack decides for a service without it.
 * A one-off task of a service that is not deployed can only come from a Compose file.
 */
function directoriesStay(view: StoreView, service: Service): boolean {
  const { Labels = {} } = service.frame;
  if (isGlobal(service) || isBackupHelper(service.frame)) return false;
  if (ONE_OFF_LABEL in Labels) return true;
  return DIRECTORIES.read(Labels).stay ?? isComposeProject(view, Labels[STACK_LABEL]);
}

/** A one-off task uses the directories of the slot that it was made from. */
export function slotOfDirectories(view: StoreView, user: VolumeUser): string {
  return findRecord(view, "one-off", user.service.id)?.facts.slot ?? slotName(user);
}

/** Whether the replicas cannot share a host or its directories, so that each has a directory of its own. */
export function replicasSpread(view: StoreView, service: Service, revision: number): boolean {
  const template: TaskSpec = view.revision(service.id, revision)?.template ?? {};
  const ports = service.frame.EndpointSpec?.Ports ?? [];
  return (
    hasMembers(service) ||
    knowsItsSlot(template) ||
    (template.Placement?.MaxReplicas ?? 0) > 0 ||
    ports.some(({ PublishedPort = 0, PublishMode }) => PublishMode === "host" && PublishedPort > 0)
  );
}

/** A removed service may return with any of its directories. */
export function isInUse(view: StoreView, used: SlotDirectory): boolean {
  const { owner, slot } = parseSlot(used.slot);
  const service = view.serviceByName(owner);
  if (service === undefined) return true;
  const mounted = mountedDirectories(view, { service, slot }, service.revision);
  return mounted.some(({ path }) => pathsOverlap(path, used.path));
}
