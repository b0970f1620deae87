/**
 * Takes a one-off task from its creation to its removal. It is prepared, and starts when its client
 * has attached to it. Once placed it is never replaced, so the command runs at most once.
 */
import { HOUR_MS, SECOND_MS } from "../../../../shared/core/time.js";
import {
  leaseRemainingMs,
  observeLease,
  ONE_OFF_LEASE,
  type SeenRenewal,
} from "../../../../shared/model/lease.js";
import { nodeHostname } from "../../../../shared/model/node.js";
import { isOneOff } from "../../../../shared/model/one-off.js";
import { isPlaced, type Task } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import type { OneOffFacts } from "../../../../shared/records/one-off.js";
import {
  type Action,
  NO_RESTART_HISTORY,
} from "../../../orchestration/orchestrator/core/action.js";
import { nodeEligibility } from "../../../orchestration/orchestrator/core/node-eligibility.js";
import type { FeaturePlan } from "../../../orchestration/orchestrator/core/orchestration-feature.js";
import type { ServiceContext } from "../../../orchestration/orchestrator/core/service-context.js";
import { usesWrongCopy, volumePlace } from "../../../scheduling/volumes/core/volume-node.js";
import { epochOf } from "../../../store/core/epoch.js";
import { findRecord } from "../../../store/records/core/read-records.js";

/** After an election, nodes need a moment before the scheduler accepts them again. */
const UNPLACED_MAX_MS = 5 * SECOND_MS;
/** The logs and the exit status of a detached task can be read for this time. */
const DETACHED_KEPT_MS = HOUR_MS;
/**
 * A task is checked at this interval until it starts, because neither the scheduler's refusal nor
 * the placement of another service's task causes an event for it.
 */
const WAITING_PERIOD_MS = SECOND_MS;

export function planOneOff(
  context: ServiceContext,
  before: SeenRenewal | undefined,
): FeaturePlan | undefined {
  const { service, time, view } = context;
  if (!isOneOff(service.frame)) return undefined;
  const facts = findRecord(view, "one-off", service.id)?.facts;
  if (facts === undefined) return undefined;
  const { epoch, failure, renewals, started } = facts;
  if (epoch !== epochOf(view)) return { actions: [{ kind: "remove-one-off" }] };
  const [task] = view.tasksOfService(service.id);
  const hasEnded = failure !== undefined || (task !== undefined && isTerminal(task.status.state));
  const actions = hasEnded ? [] : advance(context, facts, task);
  if (started === "detached" && !hasEnded) return { actions };
  const lease = observeLease(before, renewals, time.nowMs);
  const terms = started === "detached" ? { durationMs: DETACHED_KEPT_MS } : ONE_OFF_LEASE;
  const leftMs = leaseRemainingMs(terms, lease, time.nowMs);
  if (leftMs === 0) return { actions: [{ kind: "remove-one-off" }] };
  const isWaiting = !hasEnded && started === undefined;
  return { actions, lease, wakeInMs: isWaiting ? Math.min(leftMs, WAITING_PERIOD_MS) : leftMs };
}

function advance(context: ServiceContext, { started }: OneOffFacts, task?: Task): Action[] {
  if (task === undefined || !isPlaced(task))
    return started === undefined ? place(context, task) : fail("its task was removed", task);
  const reason = failureReason(context, task);
  if (reason !== undefined) return fail(reason, task);
  const starts = started !== undefined && task.desired === "ready";
  return starts ? [{ kind: "start-task", taskId: task.id, goal: "complete" }] : [];
}

function place(context: ServiceContext, task: Task | undefined): Action[] {
  const { service, view } = context;
  const { revision } = service;
  const { nodeId, wait } = volumePlace(view, service, 1, revision);
  if (wait?.for === "user") return fail(wait.reason, task);
  if (task === undefined) {
    const created = { slot: 1, revision, desired: "ready", restarts: NO_RESTART_HISTORY } as const;
    return wait === undefined ? [{ kind: "create-task", task: created }] : [];
  }
  if (wait !== undefined || nodeId !== task.nodeId)
    return [{ kind: "remove-task", taskId: task.id }];
  const { error = "" } = task.status;
  return error !== "" && context.waitedMs(task) >= UNPLACED_MAX_MS ? fail(error, task) : [];
}

/** Why a placed task cannot go on. */
function failureReason(context: ServiceContext, task: Task): string | undefined {
  const { service, view } = context;
  const node = task.nodeId && view.node(task.nodeId);
  if (node === undefined) return "its node was removed";
  const host = nodeHostname(node);
  const eligibility = nodeEligibility(task, node, []);
  if (eligibility !== "eligible")
    return `its node ${host} is ${eligibility === "lost" ? "down" : "drained"}`;
  if (!shouldRun(task.desired)) return `it was evicted from ${host}`;
  const { nodeId = node.id, wait } = volumePlace(view, service, 1, task.revision);
  if (context.holdOf(task) !== undefined)
    return wait?.reason ?? "stopped for an operation on its volumes";
  if (usesWrongCopy(view, task) || (task.desired === "ready" && nodeId !== node.id))
    return `${host} no longer has the current copies of its volumes`;
  return undefined;
}

function fail(reason: string, task: Task | undefined): Action[] {
  const failed = { kind: "fail-one-off", reason } as const;
  return task === undefined ? [failed] : [failed, { kind: "stop-task", taskId: task.id }];
}
