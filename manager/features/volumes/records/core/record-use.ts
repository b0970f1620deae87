/**
 * What a record remembers of the use of its volume, because tasks are forgotten: which services have
 * written to it and until when, and since when a replica's node is down.
 */
import { dataMounts } from "../../../../../shared/model/default-order.js";
import { isDown } from "../../../../../shared/model/node.js";
import { serviceName } from "../../../../../shared/model/service.js";
import type { Task } from "../../../../../shared/model/task.js";
import type { Volume, VolumeWriter } from "../../../../../shared/records/volume.js";
import { tasksOfVolume } from "../../../../scheduling/volumes/core/lookup/volume-users.js";
import { mountedName, userOfTask } from "../../../../scheduling/volumes/core/model/mounts.js";
import { currentNode, isReplica } from "../../../../scheduling/volumes/core/model/volume-state.js";
import {
  canServe,
  hasServed,
  isMounted,
  locationOf,
  servedMs,
  SERVING_AFTER_MS,
} from "../../../../scheduling/volumes/core/model/volume-use.js";
import type { StoreView } from "../../../../store/core/view.js";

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
