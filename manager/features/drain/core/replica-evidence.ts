/**
 * Decides whether a service's other replicas can be trusted to have the data of the replicas on
 * leaving nodes. A label alone only says that the service replicates. The removal of hosts, the
 * handover on EC2 and the drill all use this check.
 */
import { isAvailable, minAvailable } from "../../../../shared/model/availability.js";
import type { Node } from "../../../../shared/model/node.js";
import { hasPrimaryCheck, primaryOf } from "../../../../shared/model/primary.js";
import { readinessCheck } from "../../../../shared/model/readiness.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import type { Task } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import type { Volume } from "../../../../shared/records/volume.js";
import { slotKey, tasksOfSlot } from "../../../orchestration/orchestrator/core/slot.js";
import { volumesOfSlot } from "../../../scheduling/volumes/core/lookup/volume-users.js";
import { taskMounts } from "../../../scheduling/volumes/core/model/mounts.js";
import { currentCopy } from "../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../store/core/view.js";
import { downSince } from "../../volumes/records/core/record-use.js";

/**
 * A majority is needed, because only a majority includes a replica of every acknowledged write.
 * @param usedUntilMs when the volumes on these nodes last took part in the replication
 * @returns why the other replicas may lack data; undefined if they have it, as far as Skep can know
 */
export function missingEvidence(
  view: StoreView,
  service: Service,
  leaving: readonly Node[],
  usedUntilMs = Infinity,
): string | undefined {
  const name = serviceName(service.frame);
  const tasks = view.tasksOfService(service.id);
  const ready = tasks
    .filter((task) => leaving.every(({ id }) => id !== task.nodeId))
    .filter((task) => isAvailable(task, task.nodeId && view.node(task.nodeId)));
  const majority = Math.floor(replicasOf(service, tasks, leaving) / 2) + 1;
  const needed = Math.max(majority, minAvailable(service.frame));
  if (countSlots(ready) < needed)
    return `service ${name} needs ${needed} ready replicas on other nodes, and has ${countSlots(ready)}`;
  const checked = ready.filter((task) => hasOwnCheck(view, task));
  if (countSlots(checked) < needed)
    return `service ${name} has no readiness check with a path or a command, so its ready replicas may be empty or behind`;
  const template = view.revision(service.id, service.revision)?.template;
  if (hasPrimaryCheck(template) && primaryOf(view, service.id) === undefined)
    return `service ${name} has no primary`;
  const filled = checked.filter((task) => wasReadyBy(view, service, task, usedUntilMs));
  if (countSlots(filled) < majority)
    return `service ${name} needs ${majority} replicas that were ready with their present volumes while this one ran, and has ${countSlots(filled)}`;
  return undefined;
}

/**
 * When the volume's node went down or its last task ended. It is infinite while a task may use it.
 */
export function lastUsedMs(view: StoreView, volume: Volume): number {
  const nodeId = currentCopy(volume)?.nodeId;
  const ends = (nodeId === undefined ? [] : view.tasksOfNode(nodeId))
    .filter((task) => task.ranAtMs !== undefined && taskMounts(view, task, volume.name))
    .map(({ status }) => (isTerminal(status.state) ? status.atMs : Infinity));
  const endedMs = ends.length === 0 ? Infinity : Math.max(...ends);
  return Math.min(endedMs, downSince(view, volume) ?? Infinity);
}

/**
 * The replicas of a global service on the leaving nodes count, although their tasks may have ended.
 */
function replicasOf({ frame }: Service, tasks: readonly Task[], leaving: readonly Node[]): number {
  const counted = tasks.filter(
    ({ desired, nodeId }) => shouldRun(desired) || leaving.some(({ id }) => id === nodeId),
  );
  return frame.Mode?.Replicated?.Replicas ?? Math.max(2, countSlots(counted));
}

function countSlots(tasks: readonly Task[]): number {
  return new Set(tasks.map(slotKey)).size;
}

/** A port is open long before a replica has caught up. */
function hasOwnCheck(view: StoreView, { revision, serviceId }: Task): boolean {
  const { probes = [] } = readinessCheck(view.revision(serviceId, revision)?.template ?? {}) ?? {};
  return probes.some(({ kind }) => kind !== "tcp");
}

/**
 * Replicas that started empty later can agree with each other, and be ready, without any of the
 * data.
 */
function wasReadyBy(view: StoreView, service: Service, task: Task, atMs: number): boolean {
  const slot = slotKey(task);
  const copies = volumesOfSlot(view, service, slot, task.revision).map(currentCopy);
  return (
    copies.length > 0 &&
    copies.every(
      (copy) => copy !== undefined && copy.nodeId === task.nodeId && copy.origin.atMs <= atMs,
    ) &&
    tasksOfSlot(view, service.id, slot).some(
      ({ nodeId, ranAtMs }) => nodeId === task.nodeId && ranAtMs !== undefined && ranAtMs <= atMs,
    )
  );
}
