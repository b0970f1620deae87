/**
 * What a record remembers of the use of its volume, because tasks are forgotten: which services have
 * written to it and until when, and since when a replica's node is down.
 */
import { SECOND_MS } from "../../../../../shared/core/time.js";
import type { Mount } from "../../../../../shared/docker-api/mount.js";
import type { ServiceFrame } from "../../../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { dataMounts } from "../../../../../shared/model/default-order.js";
import { isDown } from "../../../../../shared/model/node.js";
import { isJob, type Service, serviceName } from "../../../../../shared/model/service.js";
import type { Task } from "../../../../../shared/model/task.js";
import { isTerminal } from "../../../../../shared/model/task-state.js";
import type { Volume, VolumeWriter } from "../../../../../shared/records/volume.js";
import type { StoreView } from "../../../../store/core/view.js";
import { tasksOfVolume } from "../lookup/volume-users.js";
import { borrowsVolumes, mountedName, userOfTask } from "../model/mounts.js";
import { currentNode, isReplica } from "../model/volume-state.js";

/** A task that fails sooner after it became ready has not served. It is the default monitor period of updates. */
export const SERVING_AFTER_MS = 5 * SECOND_MS;

/** Services that get a new name with each deployment must not fill a record. */
const FORMER_WRITERS_MAX = 16;

export interface RecordedUse {
  readonly volume: Volume;
  /** The time after which a task that has just become ready counts as a writer. */
  readonly wakeInMs: number;
}

export function recordUse(view: StoreView, before: Volume, atMs: number): RecordedUse {
  const { downSinceMs: _downSinceMs, writers: known = [], ...facts } = before;
  const tasks = tasksOfVolume(view, before).filter(({ ranAtMs }) => ranAtMs !== undefined);
  const active = tasks
    .filter((task) => hasServed(task, atMs))
    .flatMap((task) => writersOf(view, task, before));
  const writers = nextWriters(view, known, active, atMs);
  const downSinceMs = isReplica(view, before) ? downSince(view, before) : undefined;
  const remainingMs = tasks
    .filter((task) => !hasServed(task, atMs))
    .map((task) => SERVING_AFTER_MS - servedMs(task, atMs));
  return {
    volume: {
      ...facts,
      ...(writers.length > 0 && { writers }),
      ...(downSinceMs !== undefined && { downSinceMs }),
    },
    wakeInMs: Math.min(...remainingMs),
  };
}

/** Since when the node of the current copy is down. Undefined if it is not. */
export function downSince(view: StoreView, volume: Volume): number | undefined {
  const node = currentNode(view, volume);
  if (node === undefined || node.status.state === "ready") return undefined;
  return volume.downSinceMs ?? (isDown(node) ? node.updatedAtMs : undefined);
}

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
function servedMs({ ranAtMs, status, updatedAtMs }: Task, atMs: number): number {
  if (ranAtMs === undefined) return 0;
  const reportedMs = status.atMs - ranAtMs;
  return isTerminal(status.state) ? reportedMs : reportedMs + atMs - updatedAtMs;
}

function writersOf(view: StoreView, task: Task, volume: Volume): VolumeWriter[] {
  const user = userOfTask(view, task);
  if (user === undefined || !canServe(user.service)) return [];
  const node = currentNode(view, volume);
  return dataMounts(view.revision(task.serviceId, task.revision)?.template)
    .filter(({ Source = "" }) => mountedName(Source, user, node) === volume.name)
    .map((mount) => ({ service: serviceName(user.service.frame), location: locationOf(mount) }));
}

/** A writer stays one while its service keeps the mount, so a restart of its task changes no record. */
function nextWriters(
  view: StoreView,
  known: readonly VolumeWriter[],
  active: readonly VolumeWriter[],
  atMs: number,
): VolumeWriter[] {
  const writers = new Map<string, VolumeWriter>();
  for (const writer of known) {
    const hasLeft = writer.leftAtMs === undefined && !isMounted(view, writer);
    writers.set(keyOf(writer), hasLeft ? { ...writer, leftAtMs: atMs } : writer);
  }
  for (const writer of active) writers.set(keyOf(writer), writer);
  const all = [...writers.values()].sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
  const forgotten = all
    .filter(({ leftAtMs }) => leftAtMs !== undefined)
    .sort((a, b) => (b.leftAtMs ?? 0) - (a.leftAtMs ?? 0))
    .slice(FORMER_WRITERS_MAX);
  return all.filter((writer) => !forgotten.includes(writer));
}

function keyOf({ location, service }: VolumeWriter): string {
  return `${service} ${location}`;
}

export function isMounted(view: StoreView, { location, service: name }: VolumeWriter): boolean {
  const service = view.serviceByName(name);
  return service !== undefined && presentMounts(view, service).map(locationOf).includes(location);
}
