/**
 * Conditions of a service that no single task shows: update and rebalance progress, and nodes that
 * are unavailable or avoided.
 */
import { formatDuration } from "../../../../shared/core/format-duration.js";
import { describeTimedCanaries } from "../../../../shared/model/canary.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import { type LivenessLimits, livenessLimits } from "../../../../shared/model/liveness-limits.js";
import {
  drainDeadlineMs,
  type Node,
  nodeAvailability,
  nodeHostname,
  shownNetworkFault,
} from "../../../../shared/model/node.js";
import { keepsMessage } from "../../../../shared/model/rollback.js";
import { isUpdatePaused } from "../../../../shared/model/service.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import { avoidanceSettings } from "../../../scheduling/core/failure-log.js";
import { disconnectedPeer } from "../../orchestrator/core/disconnected-peer.js";
import type { ServiceContext } from "../../orchestrator/core/service-context.js";
import {
  isReplacingTasks,
  isRollback,
  isUpdateInProgress,
} from "../../orchestrator/core/updater/update-settings.js";
import { describePrimary } from "./describe-primary.js";
import { describeHeldStops } from "./held-stops.js";
import { hasFailed, rollbackCause, wasRolledBack } from "./last-failure.js";
import type { SimulatedState } from "./simulated-state.js";
import { taskName } from "./task-name.js";

export function serviceConditions(
  simulation: SimulatedState,
  context: ServiceContext,
): readonly string[] {
  const primary = describePrimary(context.view, context.service);
  return [
    ...(primary ? [primary.text] : []),
    ...describeRollback(context),
    ...describeUpdate(context),
    ...describeHeldStops(context),
    ...describeRebalance(context),
    ...describeDisconnectedPeer(context),
    ...describeNodes(context),
    ...describeAvoidedNodes(simulation, context),
  ];
}

function describeRollback(context: ServiceContext): string[] {
  const { update } = context.service;
  if (update !== undefined && keepsMessage(update)) return [update.message];
  if (!wasRolledBack(context.service)) return [];
  const task = rollbackCause(context);
  if (task === undefined) return ["the last update was rolled back automatically: a task failed"];
  const name = taskName(context.view, task);
  return [`the update to revision ${task.revision} was rolled back automatically: ${name} failed`];
}

function describeUpdate(context: ServiceContext): string[] {
  const { update, id } = context.service;
  if (update === undefined) return [];
  const tasks = context.view.tasksOfService(id).filter(({ desired }) => shouldRun(desired));
  const current = tasks.filter((task) => context.isCurrent(task)).length;
  const state = `${current} of ${tasks.length} tasks have revision ${context.service.revision}`;
  if (update.canaryFrom !== undefined) {
    const timed = isUpdatePaused(update) ? undefined : describeTimedCanaries(context.service.frame);
    const next = timed ?? "continue with `service promote` or `service abort`";
    return [`${update.message}: ${state}; ${next}`];
  }
  if (isUpdatePaused(update)) {
    return [
      `${update.message}: ${state}; continue with \`service update\` or \`service rollback\``,
    ];
  }
  return isUpdateInProgress(update)
    ? [`${isRollback(update) ? "rollback" : "update"}: ${state}`]
    : [];
}

function describeRebalance({ service: { rebalance } }: ServiceContext): string[] {
  return rebalance?.state === "rebalancing" ? [`rebalance: ${rebalance.message}`] : [];
}

function describeDisconnectedPeer({ service, view }: ServiceContext): string[] {
  const host = isReplacingTasks(service) ? disconnectedPeer(view, service) : undefined;
  return host
    ? [`the tasks on ${nodeHostname(host)} cannot answer new tasks while that node is disconnected`]
    : [];
}

/** Covers the nodes that run tasks of the service. */
function describeNodes(context: ServiceContext): string[] {
  const { view, service, time } = context;
  const ids = new Set<NodeId>();
  for (const { nodeId, status } of view.tasksOfService(service.id)) {
    if (nodeId !== undefined && !isTerminal(status.state)) ids.add(nodeId);
  }
  return [...ids].flatMap((id) => {
    const node = view.node(id);
    if (node === undefined) return [];
    const limits = livenessLimits(view.cluster()?.spec.Dispatcher);
    return [...describeNode(node, time.atMs, limits), ...describeNetworkFault(node)];
  });
}

function describeNetworkFault(node: Node): string[] {
  const fault = shownNetworkFault(node.description);
  if (fault === undefined || node.status.state !== "ready") return [];
  return [`${nodeHostname(node)} ${fault.Cause}. ${fault.Remedy}`];
}

function describeNode(node: Node, atMs: number, { closedMs }: LivenessLimits): string[] {
  const name = nodeHostname(node);
  const { state, message } = node.status;
  const why = message === "" ? "" : `: ${message}`;
  if (state === "disconnected") {
    const limit = formatDuration(closedMs);
    return [`${name} is disconnected${why}; marked down after at most ${limit}`];
  }
  if (state !== "ready") return [`${name} is ${state}${why}`];
  switch (nodeAvailability(node)) {
    case "active":
      return [];
    case "pause":
      return [`${name} is paused: its tasks keep running and it gets no new ones`];
    case "drain": {
      const deadlineMs = drainDeadlineMs(node);
      if (deadlineMs === undefined) return [`${name} is drained`];
      const leftMs = deadlineMs - atMs;
      const deadline = leftMs > 0 ? `deadline in ${formatDuration(leftMs)}` : "deadline has passed";
      return [`${name} is drained; ${deadline}`];
    }
  }
}

function describeAvoidedNodes(
  simulation: SimulatedState,
  { view, service }: ServiceContext,
): string[] {
  const { failures, withinMs } = avoidanceSettings(view.cluster());
  if (view.tasksOfService(service.id).filter(hasFailed).length < failures) return [];
  const facts = simulation.placementFacts(service.id, service.revision);
  return [...(facts?.avoided ?? [])].map((id) => {
    const node = view.node(id);
    const name = node === undefined ? id : nodeHostname(node);
    const times = failures === 1 ? "1 task" : `${failures} tasks`;
    return `${name} is avoided: ${times} failed there within ${formatDuration(withinMs)}`;
  });
}
