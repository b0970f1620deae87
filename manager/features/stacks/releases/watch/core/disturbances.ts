/** Finds what makes even a good release crash or answer with errors. Times are on the wall clock. */
import { SECOND_MS } from "../../../../../../shared/core/time.js";
import type { NodeId } from "../../../../../../shared/model/ids.js";
import { type Node, nodeAvailability, nodeHostname } from "../../../../../../shared/model/node.js";
import { hasPrimaryCheck, primaryOf } from "../../../../../../shared/model/primary.js";
import { type Service, serviceName } from "../../../../../../shared/model/service.js";
import { isPlaced, isReady, type Task } from "../../../../../../shared/model/task.js";
import { shouldRun } from "../../../../../../shared/model/task-state.js";
import { localVolumes } from "../../../../../../shared/model/volumes/local-volumes.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import type { WatchedHosts, WatchState } from "../../../../../../shared/records/watch.js";
import { slotKey } from "../../../../../orchestration/orchestrator/core/slot.js";
import { isUpdateInProgress } from "../../../../../orchestration/orchestrator/core/updater/update-settings.js";
import { operationOf } from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { volumesOfSlot } from "../../../../../scheduling/volumes/core/lookup/volume-users.js";
import {
  isCommitted,
  stopOf,
} from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { isScaledToZero } from "./watched-services.js";

export interface Disturbance {
  /** The time is Infinity while the disturbance lasts. */
  readonly endedAtMs: number;
  /** A clause that explains the disturbance to users. */
  readonly reason: string;
}

/** After a disturbance, applications need time to connect again. */
export const RECOVERY_MS = 15 * SECOND_MS;
/** The orchestrator creates the tasks of an increase within this time. */
const CREATED_WITHIN_MS = 5 * SECOND_MS;
const REPLACEMENTS: readonly string[] = ["move", "restore", "revert"];

/** Lists those of the nodes on which even a good release may fail. */
export function disturbingHosts(nodes: readonly Node[]): { absent: string[]; full: string[] } {
  const idsOf = (matches: (node: Node) => boolean): string[] =>
    nodes.filter(matches).map(({ id }) => id);
  return {
    absent: idsOf((node) => node.status.state !== "ready" || nodeAvailability(node) === "drain"),
    full: idsOf((node) => node.description?.Disk?.Full !== undefined),
  };
}

/**
 * Records which hosts are absent or have a full disk, and when the services have recovered from the last change.
 * Any host counts, because even a host without a task of the stack may have a router.
 * @returns undefined if the stored hosts are up to date
 */
export function planWatchedHosts(
  view: StoreView,
  stored: WatchedHosts,
  related: readonly Service[],
  atMs: number,
): WatchedHosts | undefined {
  const hosts = disturbingHosts(view.nodes());
  const leftOrReturned = firstDifference(hosts.absent, stored.absent);
  const changed = leftOrReturned ?? firstDifference(hosts.full, stored.full ?? []);
  if (changed !== undefined) {
    const node = view.node(changed as NodeId);
    const hostname = node === undefined ? changed : nodeHostname(node);
    return { ...hosts, change: { hostname, isOfDisk: leftOrReturned === undefined } };
  }
  if (stored.change === undefined || stored.change.recoveredAtMs !== undefined) return undefined;
  const disturbing = [...hosts.absent, ...hosts.full];
  const hasHost = (task: Task): boolean =>
    isPlaced(task) && !disturbing.includes(task.nodeId ?? "");
  const hasRecovered = related.every(
    (service) => !isUnavailable(view, service) && activeTasks(view, service).every(hasHost),
  );
  return hasRecovered ? { ...hosts, change: { ...stored.change, recoveredAtMs: atMs } } : undefined;
}

function firstDifference(a: readonly string[], b: readonly string[]): string | undefined {
  return a.find((id) => !b.includes(id)) ?? b.find((id) => !a.includes(id));
}

export function hostDisturbance({ change }: WatchedHosts): Disturbance | undefined {
  if (change === undefined) return undefined;
  return {
    endedAtMs: change.recoveredAtMs ?? Infinity,
    reason:
      change.isOfDisk === true
        ? `the disk of host ${change.hostname} was full`
        : `host ${change.hostname} was unavailable`,
  };
}

/** Any change of a dependency's tasks counts as a disturbance, because a task that works reports nothing. */
export function dependencyDisturbance(view: StoreView, service: Service): Disturbance {
  const tasks = activeTasks(view, service).filter((task) => !isAddedForLoad(service, task));
  return {
    endedAtMs: isUnavailable(view, service) ? Infinity : lastChangeMs(tasks),
    reason: `${serviceName(service.frame)}, which the release did not change, was failing`,
  };
}

/** Whether the autoscaler has added a healthy task. That is no disturbance, because a bad release may be the very reason for it. */
function isAddedForLoad(
  { scaling }: Service,
  { createdAtMs, restartsAtMs, status }: Task,
): boolean {
  const hasFailed =
    restartsAtMs !== undefined || (status.state === "running" && status.notReady !== undefined);
  if (hasFailed) return false;
  return (scaling?.changes ?? []).some(
    ({ atMs, from, to }) =>
      to > from && createdAtMs >= atMs && createdAtMs < atMs + CREATED_WITHIN_MS,
  );
}

/** Finds a disturbance by maintenance: a user has scaled or restarted the service, or an operation on its volumes has stopped it. */
export function maintenanceDisturbance(
  view: StoreView,
  service: Service,
  watch: WatchState,
): Disturbance | undefined {
  const reason = `${serviceName(service.frame)} was stopped, restarted or scaled`;
  const tasks = activeTasks(view, service);
  const isEdited = service.version > watch.sequence;
  if (isEdited && (isScaledToZero(service) || isUpdateInProgress(service.update)))
    return { endedAtMs: Infinity, reason };
  const started = tasks.filter(
    (task) => task.holdId !== undefined || (isEdited && (task.restartsAtMs ?? []).length === 0),
  );
  if (started.length > 0 && isUnavailable(view, service)) return { endedAtMs: Infinity, reason };
  const endedAtMs = Math.max(lastChangeMs(started), isEdited ? service.updatedAtMs : 0);
  return endedAtMs > watch.sinceMs ? { endedAtMs, reason } : undefined;
}

/**
 * Finds the last operation that has stopped the service to replace its volumes: a conversion, a move, a takeover or a
 * restore. The tasks do not show that once they run on another node.
 */
export function volumeDisturbance(view: StoreView, service: Service): Disturbance | undefined {
  let endedAtMs = -Infinity;
  for (const volume of volumesOf(view, service)) {
    const running = operationOf(view, volume.key);
    const isStopped =
      running !== undefined && (stopOf(running) !== undefined || isCommitted(running));
    const ended = volume.backups.history.find(({ operation }) => REPLACEMENTS.includes(operation));
    endedAtMs = Math.max(endedAtMs, isStopped ? Infinity : (ended?.endedAtMs ?? -Infinity));
  }
  const reason = `${serviceName(service.frame)} was stopped for an operation on its volumes`;
  return endedAtMs === -Infinity ? undefined : { endedAtMs, reason };
}

/**
 * Whether an operation on its volumes that has begun before the given time keeps the service stopped.
 * A committed operation does not count, because it only waits for the service to start.
 */
export function isKeptStopped(view: StoreView, service: Service, beforeMs: number): boolean {
  return volumesOf(view, service)
    .map(({ key }) => operationOf(view, key))
    .filter((running) => running !== undefined)
    .filter(({ startedAtMs }) => startedAtMs <= beforeMs)
    .some((running) => stopOf(running) !== undefined && !isCommitted(running));
}

function volumesOf(view: StoreView, service: Service): Volume[] {
  const { id, revision } = service;
  if (localVolumes(view.revision(id, revision)?.template ?? {}).length === 0) return [];
  const slots = new Set(view.tasksOfService(id).map(slotKey));
  return [...slots].flatMap((slot) => volumesOfSlot(view, service, slot, revision));
}

function isUnavailable(view: StoreView, service: Service): boolean {
  const { id, revision } = service;
  // A global service has no task where no node matches it.
  if (isScaledToZero(service) || view.tasksOfService(id).length === 0) return false;
  if (hasPrimaryCheck(view.revision(id, revision)?.template) && primaryOf(view, id) === undefined)
    return true;
  return !activeTasks(view, service).some(isReady);
}

export function activeTasks(view: StoreView, { id }: Service): Task[] {
  return view.tasksOfService(id).filter(({ desired }) => shouldRun(desired));
}

function lastChangeMs(tasks: readonly Task[]): number {
  return tasks.reduce((latestMs, task) => Math.max(latestMs, task.updatedAtMs), 0);
}
