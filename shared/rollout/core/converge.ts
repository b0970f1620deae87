/**
 * Decides whether a change to a service has converged: all tasks run, and kept running for the
 * monitor period of the service. Pure; called once per observation.
 */
import { NS_PER_MS, SECOND_MS } from "../../core/time.js";
import type { Service, UpdateStatus } from "../../docker-api/service-spec.js";
import type { Task } from "../../docker-api/task.js";
import { describeTimedCanaries } from "../../model/canary.js";
import { repairTimeMs } from "../../model/readiness.js";
import { nextRunText, utcTime } from "../../model/schedule-text.js";
import { isWaitMessage } from "../../model/service.js";
import { canonicalText } from "../../model/stable-hash.js";
import { shortName, STACK_LABEL } from "../../model/stack.js";
import { awaitedPrimary } from "./awaited-primary.js";
import { countTasks, type Observation, unreadyTasks } from "./count-tasks.js";
import { type ProgressRow, reasonText } from "./rows.js";

const DEFAULT_MONITOR_MS = 5000;

/** The requested change. A rollback is a success if it was requested, else a failure. */
export type RequestedChange = "forward" | "rollback" | "rebalance";

/** State carried from one observation to the next. */
export interface Convergence {
  readonly requestedChange: RequestedChange;
  /** The update status before the change; ignored until it changes. */
  readonly staleStatus: UpdateStatus | undefined;
  /** Start of the period in which all tasks run; undefined while one does not. */
  readonly completeSinceMs: number | undefined;
  /** Whether a task has failed after all were running. */
  readonly failedOnce: boolean;
  /** The replicas at the last observation. The tasks of an increase are missing without a failure. */
  readonly replicas?: number | undefined;
  /** The tasks that have not been ready since the first observation. The change may yet repair them. */
  readonly earlierUnready?: ReadonlySet<string>;
  /** When the time for their repair began; undefined if it begins with the next observation. */
  readonly repairSinceMs?: number | undefined;
}

export type Verdict =
  | { readonly kind: "waiting"; readonly untilMs: number | undefined }
  | { readonly kind: "converged" }
  | { readonly kind: "failed"; readonly reason: string };

export interface ConvergenceCheck {
  readonly rows: readonly ProgressRow[];
  readonly verdict: Verdict;
  readonly next: Convergence;
}

export function startConvergence(
  requestedChange: RequestedChange,
  before: Pick<Service, "UpdateStatus"> | undefined,
): Convergence {
  return {
    requestedChange,
    staleStatus: before?.UpdateStatus,
    completeSinceMs: undefined,
    failedOnce: false,
  };
}

/** @param stableMs how long the tasks are known to have been as they are */
export function checkConvergence(
  observation: Observation,
  last: Convergence,
  nowMs: number,
  stableMs = 0,
): ConvergenceCheck {
  const { service } = observation;
  const unready = unreadyTasks(observation);
  const earlierUnready = new Set(
    // At the first observation, all unready tasks count. Later the set only shrinks.
    unready.map(({ ID }) => ID).filter((id) => last.earlierUnready?.has(id) ?? true),
  );
  const replicas = service.Spec.Mode?.Replicated?.Replicas;
  const hasGrown = (replicas ?? 0) > (last.replicas ?? Infinity);
  const before = {
    ...last,
    ...(hasGrown && { completeSinceMs: undefined }),
    replicas,
    earlierUnready,
    repairSinceMs: last.repairSinceMs ?? nowMs,
  };
  const scheduled = describeSchedule(service);
  if (scheduled !== undefined)
    return {
      rows: [{ id: "schedule", text: scheduled }],
      verdict: { kind: "converged" },
      next: before,
    };
  if (before.requestedChange === "rebalance") return checkRebalance(observation, before);
  const status = freshStatus(service, before);
  const state = status?.State;
  const { rows, complete, failedTask } = countTasks(
    observation,
    state?.startsWith("rollback") === true ? "back" : "forward",
  );
  const shownRows = [...updateRows(status), ...rows, ...waitRows(service)];
  const message = status?.Message ?? "";
  const isRepairTimeOver = ({ ID, Spec, Status }: Task): boolean =>
    !earlierUnready.has(ID) ||
    nowMs - before.repairSinceMs >= repairTimeMs(Spec, Status.NotReady?.Reason);
  const overdue = overdueMessage(service, unready.filter(isRepairTimeOver));
  if (overdue !== undefined) return failed(overdue, shownRows, before);
  if (state === "paused") return failed(`service update paused: ${message}`, shownRows, before);
  if (state === "rollback_paused")
    return failed(`service rollback paused: ${message}`, shownRows, before);
  const awaited = awaitedPrimary(observation);
  // Managers report completion after their own monitor period: a task that fails later is not part
  // of the update. They also skip the slots of lost nodes, which may be all slots.
  if (
    state === "completed" &&
    !hasNewSlot(observation) &&
    !complete &&
    observation.tasks.some(({ NodeID = "" }) => observation.liveNodes.has(NodeID)) &&
    unready.length === 0 &&
    awaited === undefined &&
    before.completeSinceMs === undefined
  ) {
    return { rows: shownRows, verdict: { kind: "converged" }, next: before };
  }
  if (failedTask !== undefined) return failed(lossMessage(service, failedTask), shownRows, before);
  const hold = describeHold(service);
  if (hold !== undefined && hasEndedSlot(observation))
    return failed(`a canary has ended and is not restarted; ${hold}`, shownRows, before);
  if (!complete) return incomplete(shownRows, before);
  if (awaited !== undefined) return withoutPrimary(awaited, shownRows, before);
  // A global job without tasks has no eligible node, or has only just been created.
  const isEmpty = service.Spec.Mode?.GlobalJob !== undefined && observation.tasks.length === 0;
  if (service.JobStatus !== undefined && !isEmpty) return jobComplete(shownRows, before);
  return stable(service, { rows: shownRows, status, before, nowMs, stableMs });
}

/**
 * The cluster reports the end of a rebalance. Replacements start before old tasks stop, so no
 * monitor period is needed.
 */
function checkRebalance(observation: Observation, next: Convergence): ConvergenceCheck {
  const { RebalanceStatus: rebalance = {}, UpdateStatus: update } = observation.service;
  const { rows } = countTasks(observation, "forward");
  const shown = (text: string): ProgressRow[] => [...rows, { id: "rebalance", text }];
  if (rebalance.State !== "rebalancing") {
    const text = rebalance.Message ?? "the service was changed during the rebalance";
    return { rows: shown(text), verdict: { kind: "converged" }, next };
  }
  const verdict = { kind: "waiting", untilMs: undefined } as const;
  const hold = describeHold(observation.service);
  if (hold !== undefined) return failed(`no task moves while ${hold}`, [], next);
  // No task moves before the end of an update, and the tasks show only its progress.
  switch (update?.State) {
    case "updating":
    case "rollback_started":
      return { rows: [{ id: "rebalance", text: "waits for the service's update" }], verdict, next };
    case "paused":
    case "rollback_paused":
      return failed(`no task moves while the service's update is paused`, [], next);
    default:
  }
  const { Moved: moved = 0 } = rebalance;
  if (moved === 0) return { rows, verdict, next };
  return { rows: shown(moved === 1 ? "1 task moved" : `${moved} tasks moved`), verdict, next };
}

/**
 * Reports a task that is overdue, unless the update will roll back: the rollback then gives the
 * result.
 */
function overdueMessage(
  { Spec, UpdateStatus }: Service,
  unready: readonly Task[],
): string | undefined {
  const task = unready.find(({ Status }) => Status.NotReady?.Overdue === true);
  const rollsBack =
    UpdateStatus?.State === "updating" && Spec.UpdateConfig?.FailureAction === "rollback";
  if (task === undefined || rollsBack) return undefined;
  return `a task is ${task.Status.Err ?? "not ready"}. If it only needs more time, set x-ready.deadline in its Compose file, or --ready-deadline of the service`;
}

/**
 * Whether a canary has ended and is not restarted. An update that holds at its canaries never completes, so
 * nothing else would end the wait for that slot.
 */
function hasEndedSlot({ service, tasks: all }: Observation): boolean {
  // An earlier attempt with the same template may have left failed tasks.
  const startMs = Date.parse(service.UpdateStatus?.StartedAt ?? "");
  const tasks = all.filter(({ CreatedAt }) => Date.parse(CreatedAt) >= startMs);
  const active = tasks.filter(({ DesiredState }) => DesiredState !== "shutdown");
  const slots = new Set(active.map(({ Slot }) => Slot));
  return tasks.some(
    ({ Slot, Status }) =>
      !slots.has(Slot) && ["complete", "failed", "rejected"].includes(Status.State),
  );
}

/** Whether the first task of a slot is on its way. An update does not wait for the slots of a later scaling. */
function hasNewSlot({ tasks }: Observation): boolean {
  const started = new Set(tasks.filter((task) => !isOnItsWay(task)).map(({ Slot }) => Slot));
  return tasks.some(({ Slot }) => !started.has(Slot));
}

function isOnItsWay({ DesiredState, Status }: Task): boolean {
  const isHindered = Status.Err !== undefined || Status.NodeDown === true;
  return DesiredState === "running" && Status.State !== "running" && !isHindered;
}

function freshStatus(service: Service, before: Convergence): UpdateStatus | undefined {
  const { UpdateStatus: status } = service;
  return canonicalText(status ?? {}) === canonicalText(before.staleStatus ?? {})
    ? undefined
    : status;
}

/** Says what the update waits for, or what the service's minimum of ready tasks holds back. */
export function waitRows({ AvailabilityStatus, UpdateStatus: status }: Service): ProgressRow[] {
  const message = status?.Message ?? "";
  if (isWaitMessage(message)) return [{ id: "waiting", text: message }];
  return (AvailabilityStatus?.Waits ?? []).slice(0, 1).map((text) => ({ id: "waiting", text }));
}

/** The reason of a rollback in progress. */
function updateRows(status: UpdateStatus | undefined): ProgressRow[] {
  const message = status?.Message ?? "";
  if (status?.State?.startsWith("rollback_") !== true || message === "") return [];
  return [{ id: "rollback", text: message }];
}

function incomplete(rows: readonly ProgressRow[], before: Convergence): ConvergenceCheck {
  const failedOnce = before.failedOnce || before.completeSinceMs !== undefined;
  return {
    rows: failedOnce ? [...rows, { id: "verify", text: "Detected task failure" }] : rows,
    verdict: { kind: "waiting", untilMs: undefined },
    next: { ...before, failedOnce, completeSinceMs: undefined },
  };
}

function withoutPrimary(
  text: string,
  rows: readonly ProgressRow[],
  next: Convergence,
): ConvergenceCheck {
  return {
    rows: [...rows, { id: "verify", text }],
    verdict: { kind: "waiting", untilMs: undefined },
    next,
  };
}

/**
 * Describes a job's task that will not be retried. Docker's progress display waits for it forever.
 */
function lossMessage({ Spec: { Labels, Name: name = "" } }: Service, task: Task): string {
  const { ID: id, NodeID: node = "", Slot: slot, Status: status } = task;
  const stack = Labels?.[STACK_LABEL];
  // As in `skep ps`, short names count from 1.
  const taskName =
    stack === undefined || slot === undefined
      ? `${name}.${slot ?? node}`
      : `${shortName(stack, name)}.${slot + 1}`;
  const why = status.Err === undefined || status.Err === "" ? "" : `: ${reasonText(status.Err)}`;
  return `job task ${taskName} (${id}) ${status.State}${why}; it will not be retried`;
}

/** A completed job cannot fail again, so no monitor period is needed. */
function jobComplete(rows: readonly ProgressRow[], before: Convergence): ConvergenceCheck {
  return {
    rows: [...rows, { id: "verify", text: "job complete" }],
    verdict: { kind: "converged" },
    next: before,
  };
}

interface StabilityCheck {
  readonly rows: readonly ProgressRow[];
  readonly status: UpdateStatus | undefined;
  readonly before: Convergence;
  readonly nowMs: number;
  readonly stableMs: number;
}

function stable(
  service: Service,
  { rows, status, before, nowMs, stableMs }: StabilityCheck,
): ConvergenceCheck {
  const since = before.completeSinceMs ?? nowMs - stableMs;
  const next = { ...before, completeSinceMs: since };
  const monitorMs = monitorOf(service);
  const leftMs = since + monitorMs - nowMs;
  if (leftMs > 0) {
    const verify = { id: "verify", text: countdown(leftMs), plainText: countdown(monitorMs) };
    // The next check is due when the countdown changes.
    const untilMs = nowMs + (leftMs % SECOND_MS === 0 ? SECOND_MS : leftMs % SECOND_MS);
    return { rows: [...rows, verify], verdict: { kind: "waiting", untilMs }, next };
  }
  if (status?.State?.startsWith("rollback") === true && before.requestedChange === "forward") {
    return failed(`service rolled back: ${status.Message ?? "the update failed"}`, rows, next);
  }
  const name = service.Spec.Name ?? service.ID;
  return {
    rows: [...rows, { id: "verify", text: describeHold(service) ?? `Service ${name} converged` }],
    verdict: { kind: "converged" },
    next,
  };
}

/** A change of a scheduled job starts no task, so there is nothing to wait for. */
export function describeSchedule({ ScheduleStatus: status }: Service): string | undefined {
  return status && nextRunText(status, utcTime);
}

/** Says how to go on. @returns undefined unless the update holds at its canaries */
export function describeHold({ Spec, UpdateStatus }: Service): string | undefined {
  if (UpdateStatus?.Canaries === undefined) return undefined;
  const { Name: name = "" } = Spec;
  const timed = describeTimedCanaries(Spec);
  if (timed !== undefined) return `the update holds: ${timed}`;
  return `the update holds: run \`skep service promote ${name}\` or \`skep service abort ${name}\``;
}

function countdown(leftMs: number): string {
  const seconds = Math.ceil(leftMs / SECOND_MS);
  return `Waiting ${seconds} second${seconds === 1 ? "" : "s"} to verify that tasks are stable...`;
}

function monitorOf({ Spec: spec }: Service): number {
  const monitorNs = spec.UpdateConfig?.Monitor ?? 0;
  return monitorNs === 0 ? DEFAULT_MONITOR_MS : monitorNs / NS_PER_MS;
}

function failed(reason: string, rows: readonly ProgressRow[], next: Convergence): ConvergenceCheck {
  return { rows, verdict: { kind: "failed", reason }, next };
}
