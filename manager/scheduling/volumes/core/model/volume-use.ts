/** Whether a task has served, and to which mounts a service writes. */
import { SECOND_MS } from "../../../../../shared/core/time.js";
import type { Mount } from "../../../../../shared/docker-api/mount.js";
import type { ServiceFrame } from "../../../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { dataMounts } from "../../../../../shared/model/default-order.js";
import { isJob, type Service } from "../../../../../shared/model/service.js";
import type { Task } from "../../../../../shared/model/task.js";
import { isTerminal } from "../../../../../shared/model/task-state.js";
import type { VolumeWriter } from "../../../../../shared/records/volume.js";
import type { StoreView } from "../../../../store/core/view.js";
import { borrowsVolumes } from "./mounts.js";

/** A task that fails sooner after it became ready has not served. It is the default monitor period of updates. */
export const SERVING_AFTER_MS = 5 * SECOND_MS;

export function hasServed(task: Task, atMs: number): boolean {
  return servedMs(task, atMs) >= SERVING_AFTER_MS;
}

/** Jobs fill and copy volumes, but take no writes of an application. */
export function canServe(service: Service): boolean {
  return !isJob(service.frame) && !borrowsVolumes(service);
}

/** The mounts to which the tasks of this spec write. A service without replicas has none. */
export function writtenMounts(frame: ServiceFrame, template: TaskSpec | undefined): Mount[] {
  return frame.Mode?.Replicated?.Replicas === 0 ? [] : dataMounts(template);
}

export function presentMounts(view: StoreView, { frame, id, revision }: Service): Mount[] {
  return writtenMounts(frame, view.revision(id, revision)?.template);
}

/** Where a mount has its data: the source as the spec names it, and the directory within it. */
export function locationOf({ Source = "", VolumeOptions }: Mount): string {
  const path = VolumeOptions?.Subpath ? `${Source}/${VolumeOptions.Subpath}` : Source;
  return path.replace(/(?<=.)\/$/, "");
}

/** The host's clock measures the time up to the last status, and the managers' clock the rest. */
export function servedMs({ ranAtMs, status, updatedAtMs }: Task, atMs: number): number {
  if (ranAtMs === undefined) return 0;
  const reportedMs = status.atMs - ranAtMs;
  return isTerminal(status.state) ? reportedMs : reportedMs + atMs - updatedAtMs;
}

export function isMounted(view: StoreView, { location, service: name }: VolumeWriter): boolean {
  const service = view.serviceByName(name);
  return service !== undefined && presentMounts(view, service).map(locationOf).includes(location);
}
