/**
 * Decides on a rolling update as a whole: start, complete, pause or roll back. Status messages are
 * Docker's, because users and tools rely on them.
 */
import { keepsMessage } from "../../../../../shared/model/rollback.js";
import {
  isUpdatePaused,
  type Service,
  type UpdateProgress,
} from "../../../../../shared/model/service.js";
import type { Task } from "../../../../../shared/model/task.js";
import type { MissingPrimary } from "./missing-primary.js";
import type { SlotProgress } from "./slot-progress.js";
import { isRollback, isUpdateInProgress, type UpdateSettings } from "./update-settings.js";

export const IN_PROGRESS = "update in progress";

export type UpdateDecision =
  /** Nothing to update, or the update is paused. */
  | { readonly kind: "none" }
  | { readonly kind: "start" }
  | { readonly kind: "continue"; readonly wakeInMs?: number }
  | { readonly kind: "complete" }
  | { readonly kind: "pause"; readonly message: string }
  | { readonly kind: "roll-back"; readonly message: string; readonly cause?: Failure["cause"] };

interface UpdateChecks {
  /** This check runs only when the update is about to complete. */
  readonly findMissingPrimary?: () => MissingPrimary | undefined;
  /**
   * Says why a successor gets no node, or cannot get its volumes. Returns undefined if none is
   * blocked.
   */
  readonly describeBlocked?: () => string | undefined;
  readonly describeRejection?: (task: Task) => string;
}

/**
 * @param findRollbackRefusal why the previous spec cannot be restored; called before a rollback.
 * Undefined if it can.
 */
export function evaluateUpdate(
  service: Service,
  progress: readonly SlotProgress[],
  rules: UpdateSettings,
  findRollbackRefusal: () => string | undefined,
  { describeBlocked, describeRejection, findMissingPrimary }: UpdateChecks = {},
): UpdateDecision {
  const { update } = service;
  if (isUpdatePaused(update)) return { kind: "none" };
  if (!isUpdateInProgress(update)) {
    return progress.some(({ kind }) => kind === "outdated") ? { kind: "start" } : { kind: "none" };
  }
  const failedTask = excessFailure(progress, rules);
  if (failedTask !== undefined)
    return afterFailure(
      failureOf(failedTask, describeRejection),
      service,
      rules,
      findRollbackRefusal,
    );
  const blocked = rules.failureAction === "continue" ? undefined : describeBlocked?.();
  if (blocked !== undefined) {
    const failure = { reason: `because ${blocked}`, cause: "cannot-start" } as const;
    return afterFailure(failure, service, rules, findRollbackRefusal);
  }
  // Only a user, or `planHold`, ends a hold at canaries that run.
  if (update.canaryFrom !== undefined) return { kind: "continue" };
  const decision = completion(progress, rules);
  const missing = decision.kind === "complete" ? findMissingPrimary?.() : undefined;
  if (missing === undefined) return decision;
  return missing.dueInMs > 0
    ? { kind: "continue", wakeInMs: missing.dueInMs }
    : afterFailure(
        { reason: missing.reason, cause: "not-ready" },
        service,
        rules,
        findRollbackRefusal,
      );
}

interface Failure {
  readonly reason: string;
  readonly cause?: "cannot-start" | "not-ready";
}

function failureOf(task: Task, describeRejection: UpdateChecks["describeRejection"]): Failure {
  const { error = "not ready", notReady, state } = task.status;
  if (notReady) return { reason: `because task ${task.id} is ${error}`, cause: "not-ready" };
  const reason = `due to failure or early termination of task ${task.id}`;
  if (state !== "rejected" || describeRejection === undefined) return { reason };
  return { reason: `${reason}: ${describeRejection(task)}`, cause: "cannot-start" };
}

/** The latest failure, if failures exceed the allowed ratio. */
function excessFailure(progress: readonly SlotProgress[], rules: UpdateSettings): Task | undefined {
  if (rules.failureAction === "continue") return undefined;
  // The ratio does not apply to a task that is not ready in time. That task holds up the other
  // slots, so the ratio could never be reached.
  for (const slot of progress) if (slot.kind === "starting" && slot.overdue) return slot.overdue;
  const failed = progress
    .filter((slot) => slot.kind === "settled")
    .filter((slot) => slot.failed)
    .map((slot) => slot.task);
  const updated = progress.filter(({ kind }) => kind !== "untouched").length;
  if (failed.length === 0 || failed.length / updated <= rules.maxFailureRatio) return undefined;
  return failed.reduce((last, task) => (task.status.atMs > last.status.atMs ? task : last));
}

/** A failed rollback is not rolled back again. Without a previous spec the update is paused. */
function afterFailure(
  { cause, reason }: Failure,
  { update, previous }: Service,
  rules: UpdateSettings,
  findRollbackRefusal: () => string | undefined,
): UpdateDecision {
  if (rules.failureAction !== "rollback") {
    return { kind: "pause", message: `update paused ${reason}` };
  }
  if (isRollback(update)) return { kind: "pause", message: `rollback paused ${reason}` };
  if (previous === undefined) return { kind: "pause", message: `update paused ${reason}` };
  const refusal = findRollbackRefusal();
  return refusal === undefined
    ? {
        kind: "roll-back",
        message: `update rolled back ${reason}`,
        ...(cause && { cause }),
      }
    : { kind: "pause", message: `update paused ${reason}; it cannot be rolled back: ${refusal}` };
}

/**
 * An update completes once no task is outdated and every new task has run for the monitor period.
 */
function completion(
  progress: readonly SlotProgress[],
  { monitorMs }: UpdateSettings,
): UpdateDecision {
  let wakeInMs = 0;
  for (const slot of progress) {
    if (slot.kind === "outdated" || slot.kind === "starting") return { kind: "continue" };
    if (slot.kind === "settled") wakeInMs = Math.max(wakeInMs, monitorMs - slot.agoMs);
  }
  return wakeInMs > 0 ? { kind: "continue", wakeInMs } : { kind: "complete" };
}

/**
 * The update status after the decision.
 * @param atMs wall clock of the command
 */
export function progressAfter(
  decision: Extract<UpdateDecision, { kind: "start" | "complete" | "pause" | "roll-back" }>,
  update: UpdateProgress | undefined,
  atMs: number,
): UpdateProgress {
  const startedAtMs = update?.startedAtMs ?? atMs;
  const rollback = isRollback(update);
  switch (decision.kind) {
    case "start":
      return { state: "updating", message: IN_PROGRESS, startedAtMs: atMs };
    case "complete":
      return rollback
        ? {
            state: "rollback_completed",
            message: update && keepsMessage(update) ? update.message : "rollback completed",
            ...(update?.cause !== undefined && { cause: update.cause }),
            startedAtMs,
            completedAtMs: atMs,
          }
        : { state: "completed", message: "update completed", startedAtMs, completedAtMs: atMs };
    case "pause":
      return {
        state: rollback ? "rollback_paused" : "paused",
        message: decision.message,
        startedAtMs,
        ...(update?.canaryFrom !== undefined && { canaryFrom: update.canaryFrom }),
      };
    case "roll-back":
      return {
        state: "rollback_started",
        cause: decision.cause ?? "failed-tasks",
        message: decision.message,
        startedAtMs,
      };
  }
}
