/** Describes why the orchestrator takes an action. */
import { isCanary } from "../../../../shared/model/canary.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import { type Node, nodeAvailability, nodeHostname } from "../../../../shared/model/node.js";
import { isJob } from "../../../../shared/model/service.js";
import { isReady, type Task, waitsForHold } from "../../../../shared/model/task.js";
import { isTerminal, type ObservedState } from "../../../../shared/model/task-state.js";
import { stopReason as backupReason } from "../../../scheduling/volumes/core/volume-stops.js";
import type { Action } from "../../orchestrator/core/action.js";
import { waitsForNetwork } from "../../orchestrator/core/node-eligibility.js";
import { startDelayMs } from "../../orchestrator/core/restart.js";
import type { ServiceContext } from "../../orchestrator/core/service-context.js";
import {
  latestTask,
  type SlotKey,
  slotKey,
  slotOf,
  tasksOfSlot,
} from "../../orchestrator/core/slot.js";

export function actionReason(action: Action, context: ServiceContext): string {
  const { view } = context;
  switch (action.kind) {
    case "create-task":
      if (action.task.run !== undefined) return `run ${action.task.run}`;
      return isCanary(context.service, action.task)
        ? `canary of revision ${action.task.revision}; the update then holds`
        : createReason(action.task.slot, context);
    case "replace-task": {
      const old = view.task(action.successor.replaces ?? action.taskId);
      if (old === undefined) return "";
      if (action.successor.move !== undefined) return "rebalanced to a node with fewer tasks";
      return replaceReason(old, action.successor.revision, context);
    }
    case "start-task": {
      const task = view.task(action.taskId);
      return task === undefined ? "" : startReason(task, context);
    }
    case "stop-task":
    case "remove-task": {
      const task = view.task(action.taskId);
      return task === undefined ? "" : stopReason(task, context);
    }
    case "forget-task":
      return "it has stopped";
    case "observe-update":
    case "roll-back":
      return action.update.message;
    case "observe-rebalance":
      return action.rebalance.message;
    case "fail-one-off":
    case "remove-one-off":
    case "observe-absences":
    case "observe-runs-once":
    case "hand-over":
    case "observe-schedule":
      return "";
  }
}

function createReason(key: SlotKey, context: ServiceContext): string {
  const { view, service } = context;
  const slot = slotOf(key, tasksOfSlot(view, service.id, key));
  const latest = latestTask(slot);
  if (latest !== undefined && !context.isCurrent(latest)) return updateReason(service.revision);
  if (typeof key === "string") return `no task on ${hostname(view.node(key), key)}`;
  if (isJob(service.frame)) return "more completions needed";
  return slot.removing.length > 0 ? "the previous task was removed" : "replica missing";
}

function updateReason(revision: number): string {
  return `update to revision ${revision}`;
}

function replaceReason(old: Task, revision: number, context: ServiceContext): string {
  if (old.revision !== revision) return updateReason(revision);
  const stopped = backupReason(context.view, context.service, slotKey(old), revision);
  if (stopped !== undefined) return stopped;
  if (waitsForHold(old)) return "its volumes are no longer on its node";
  if (isTerminal(old.status.state)) return describeTaskEnd(old);
  return evictionReason(old, context) ?? "its node no longer has the capacity";
}

const END_REASONS: Readonly<Partial<Record<ObservedState, string>>> = {
  complete: "task completed",
  shutdown: "task was shut down",
  rejected: "task was rejected",
  orphaned: "task was orphaned",
};

export function describeTaskEnd({ status }: Task): string {
  const { state, error } = status;
  const message = END_REASONS[state] ?? `task ${state}`;
  return error === undefined || error === "" ? message : `${message}: ${error}`;
}

/** Returns undefined if the task may stay on its node. */
function evictionReason(task: Task, context: ServiceContext): string | undefined {
  if (task.nodeId === undefined) return undefined;
  const node = context.view.node(task.nodeId);
  const name = hostname(node, task.nodeId);
  switch (context.eligibilityOf(task)) {
    case "eligible":
      return undefined;
    case "lost":
      return node === undefined ? `node ${name} was removed` : `${name} is down`;
    case "leaving":
      if (waitsForNetwork(task, node)) return `the network of ${name} does not work`;
      return node !== undefined && nodeAvailability(node) === "drain"
        ? `${name} is drained`
        : `${name} no longer satisfies its constraints`;
  }
}

function startReason(task: Task, context: ServiceContext): string {
  const delayMs = startDelayMs(task, context.policyOf(task), context.backOff);
  return delayMs > 0 ? "restart delay elapsed" : "previous task has stopped";
}

function stopReason(task: Task, context: ServiceContext): string {
  const { view, service } = context;
  if (task.run !== undefined) return evictionReason(task, context) ?? `run ${task.run} ends`;
  const key = slotKey(task);
  const { active } = slotOf(key, tasksOfSlot(view, service.id, key));
  const newest = active.at(-1);
  if (active.length > 1 && newest !== undefined) return replacementReason(task, newest, context);
  if (isJob(service.frame) && !context.isCurrent(task)) return "a new run of the job started";
  if (isTerminal(task.status.state))
    return `${describeTaskEnd(task)}; not restarted by its restart policy`;
  return (
    evictionReason(task, context) ?? ineligibleReason(task, context) ?? surplusReason(task, context)
  );
}

/** The end of a hold at canaries leaves a surplus, although the number of replicas is the same. */
function surplusReason(task: Task, context: ServiceContext): string {
  const { service } = context;
  const replicas = service.frame.Mode?.Replicated?.Replicas;
  const formerReplicas = service.previous?.frame.Mode?.Replicated?.Replicas;
  const followsHold = replicas === formerReplicas && !context.stable() && !context.isCurrent(task);
  return followsHold ? "outdated, and no longer needed" : "scaled down";
}

/** Why a task stops while its slot has two active tasks, of which one replaces the other. */
function replacementReason(task: Task, newest: Task, context: ServiceContext): string {
  if (newest.id === task.id) return "superseded before it was running";
  if (newest.replaces === task.id && newest.status.state === "ready")
    return "its replacement is prepared";
  if (isReady(newest) || newest.status.state === "complete") {
    return "its replacement is running";
  }
  const deadlineInMs = context.drainDeadlineInMs(task);
  const reason = evictionReason(task, context) ?? "it is being replaced";
  return deadlineInMs !== undefined && deadlineInMs <= 0
    ? `${reason}, and the drain deadline has passed`
    : reason;
}

/** The constraints of a global service determine its nodes. */
function ineligibleReason(task: Task, context: ServiceContext): string | undefined {
  const node = task.nodeId === undefined ? undefined : context.view.node(task.nodeId);
  if (typeof slotKey(task) === "number" || node === undefined) return undefined;
  return `${nodeHostname(node)} is not eligible for the service`;
}

function hostname(node: Node | undefined, id: NodeId): string {
  return node === undefined ? id : nodeHostname(node);
}
