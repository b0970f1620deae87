/** Summarizes the state of a task and what it is waiting for, as a phrase that follows its name. */
import { formatDuration } from "../../../../shared/core/format-duration.js";
import { type Node, nodeHostname } from "../../../../shared/model/node.js";
import { roleOf } from "../../../../shared/model/primary.js";
import { predecessorOf } from "../../../../shared/model/successor.js";
import { isPlaced, type Task } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import { whyTaskStaysOnDownNode } from "../../../scheduling/volumes/core/volume-reasons.js";
import type { LeaderObservations } from "../../orchestrator/core/leader-observations.js";
import { waitsForNetwork } from "../../orchestrator/core/node-eligibility.js";
import { orphanedAfterMs } from "../../orchestrator/core/orchestration-settings.js";
import { isOccupied } from "../../orchestrator/core/repair-slot.js";
import { describeBackOff, startDelayMs } from "../../orchestrator/core/restart.js";
import type { ServiceContext } from "../../orchestrator/core/service-context.js";
import { slotKey, slotOf, tasksOfSlot } from "../../orchestrator/core/slot.js";
import { describeStop } from "../../orchestrator/core/stop-slot.js";

export function summarizeTask(
  task: Task,
  context: ServiceContext,
  observations: LeaderObservations,
): string {
  const { error = "", notReady, state: observed } = task.status;
  if (isTerminal(observed)) return summarizeEnded(task, context);
  const state = [observed, roleOf(context.view, task), notReady && error]
    .filter(Boolean)
    .join("; ");
  const node = task.nodeId === undefined ? undefined : context.view.node(task.nodeId);
  if (!isPlaced(task)) return summarizeUnplaced(task);
  if (node === undefined) return "its node was removed from the cluster";
  if (!shouldRun(task.desired)) return summarizeStopping(task, node, context, observations);
  if (node.status.state === "disconnected") {
    return `${state}; ${nodeHostname(node)} is disconnected${statusMessage(node)}: no new tasks start there`;
  }
  const move = describeMove(task, context);
  if (move !== undefined && node.status.state === "ready") return `${state}; ${move}`;
  const absence = whyTaskStaysOnDownNode(context.view, task) ?? describeStop(context.view, task);
  if (absence !== undefined) return `last reported ${state}; ${absence}`;
  if (node.status.state !== "ready")
    return `last reported ${state}; ${nodeHostname(node)} is ${node.status.state}${statusMessage(node)}`;
  if (waitsForNetwork(task, node))
    return `${state}; the network of ${nodeHostname(node)} does not work`;
  if (task.desired === "ready") return `${state}; ${startCondition(task, context)}`;
  const isNeeded = context.availability?.canSpare([task]) === false;
  const deadlineInMs = isNeeded ? undefined : context.drainDeadlineInMs(task);
  const until =
    deadlineInMs === undefined ? "" : ` within ${formatDuration(Math.max(0, deadlineInMs))}`;
  const eviction =
    context.eligibilityOf(task) === "leaving"
      ? `; it must leave ${nodeHostname(node)}${until}`
      : "";
  return `${state}${eviction}`;
}

/** During a rebalance, one of the slot's two tasks replaces the other on another node. */
function describeMove(task: Task, { view, service }: ServiceContext): string | undefined {
  const { active } = slotOf(slotKey(task), tasksOfSlot(view, service.id, slotKey(task)));
  const newest = active.at(-1);
  if (newest?.relieves === undefined || active.length < 2) return undefined;
  const nameOf = (id: Task["nodeId"]): string => {
    const node = id === undefined ? undefined : view.node(id);
    return node === undefined ? (id ?? "") : nodeHostname(node);
  };
  return task.id === newest.id
    ? `replaces a task on ${nameOf(newest.relieves)} (rebalance)`
    : `moving to ${nameOf(newest.nodeId)} (rebalance)`;
}

function statusMessage({ status: { message } }: Node): string {
  return message === "" ? "" : ` (${message})`;
}

function summarizeUnplaced({ nodeId, status: { state, error } }: Task): string {
  if (error === undefined || error === "")
    return state === "new" ? "new; waiting for IP addresses" : "pending; waiting to be scheduled";
  // The filters are listed separately, node by node.
  return `${state}; ${state === "pending" && nodeId === undefined ? "no suitable node" : error}`;
}

function summarizeEnded(task: Task, context: ServiceContext): string {
  const { state, error } = task.status;
  const message = error === undefined || error === "" ? state : `${state}; ${error}`;
  if (task.desired !== "ready" || context.isCompleted(task)) return message;
  const waitMs = startDelayMs(task, context.policyOf(task), context.backOff) - context.ageMs(task);
  return waitMs > 0 ? `${message}; retry in ${formatDuration(waitMs)}` : message;
}

/** @param task a prepared task with the desired state `ready` */
function startCondition(task: Task, context: ServiceContext): string {
  const policy = context.policyOf(task);
  const waitMs = startDelayMs(task, policy, context.backOff) - context.ageMs(task);
  if (waitMs > 0) {
    const why = describeBackOff(task, policy, context.backOff) ?? "restart delay";
    return `starts in ${formatDuration(waitMs)} (${why})`;
  }
  const { view, service } = context;
  if (predecessorOf(view, task) !== undefined)
    return "the previous task serves until this one is prepared";
  const slot = slotOf(slotKey(task), tasksOfSlot(view, service.id, slotKey(task)));
  return isOccupied(slot, context) ? "starts when the previous task has stopped" : "about to start";
}

function summarizeStopping(
  task: Task,
  node: Node,
  context: ServiceContext,
  observations: LeaderObservations,
): string {
  const name = nodeHostname(node);
  if (node.status.state === "ready") return `${task.status.state}; stopping`;
  const downMs = node.status.state === "down" ? observations.downForMs(node.id) : undefined;
  const orphaned =
    downMs === undefined
      ? `marked orphaned after ${formatDuration(orphanedAfterMs(context.view))}`
      : `marked orphaned in ${formatDuration(Math.max(0, orphanedAfterMs(context.view) - downMs))}`;
  const state = `${name} is ${node.status.state}${statusMessage(node)}`;
  const lastReport = `last reported ${task.status.state}; ${state} and may still run it`;
  return context.eligibilityOf(task) === "lost"
    ? `${lastReport}: stopped when the node returns, ${orphaned}`
    : `${lastReport}: stopped when the node returns`;
}
