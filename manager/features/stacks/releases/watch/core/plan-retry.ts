/**
 * The planner of the watch that follows an undo. Skep cannot see a database outside the cluster, but it can see
 * whether the undo has helped. If the former version fails in the same way, and later recovers without any change,
 * the cause was not in the release, and the stack returns to it. Times are on the wall clock.
 */
import { HOUR_MS, SECOND_MS } from "../../../../../../shared/core/time.js";
import type { Release } from "../../../../../../shared/docker-api/release.js";
import { isHostFailure, isReady, type Task } from "../../../../../../shared/model/task.js";
import { shouldRun } from "../../../../../../shared/model/task-state.js";
import type { OperationFacts } from "../../../../../../shared/records/operation.js";
import type { RetryState, Symptom } from "../../../../../../shared/records/watch.js";
import type { Ending } from "../../../../../leader/operations/core/progress.js";
import type { Step } from "../../../../../leader/operations/core/step.js";
import { errorPercentage, limitAfter } from "../../../../../orchestration/canaries/core/verdict.js";
import { allVolumes } from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { tasksOfVolume } from "../../../../../scheduling/volumes/core/lookup/volume-users.js";
import { epochOf } from "../../../../../store/core/epoch.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { findRecord } from "../../../../../store/records/core/read-records.js";
import { releaseRecords, releasesOf } from "../../../../../store/records/core/read-releases.js";
import { COUNTS_KEPT_MS, countsBetween } from "../../../../routes/traffic/core/counted-periods.js";
import { baselineOf } from "./baseline.js";
import { isStackChanged, type WatchInput } from "./plan-watch.js";
import { keepsFailing } from "./route-errors.js";
import { relatedServices } from "./watched-services.js";

/** After this time, users no longer expect that the stack changes by itself. */
const RECOVERS_WITHIN_MS = HOUR_MS;
/**
 * A fault that persists shows within this time, as a crash or as errors. So a version that has run this long
 * without the symptom counts as working: after the undo, after its recovery, and after a migration.
 */
const FAULT_SHOWS_WITHIN_MS = 45 * SECOND_MS;
/** A single period may have the errors of the requests that the undo has cut off. */
const FAILING_PERIODS_MIN = 2;
/** A period of 5 s that began this long before the end of a migration would still have its errors. */
const OVERLAP_MS = 3 * SECOND_MS;

export type RetryWrites =
  | { readonly write: "fails-too" }
  | { readonly write: "retry" }
  | { readonly write: "end"; readonly ending: Ending };

export type RunningRetry = OperationFacts & { readonly retry: RetryState };

const WAIT: Step<RetryWrites> = { kind: "wait", name: "watch", wakeInMs: SECOND_MS };

export function planRetry(input: WatchInput, facts: RunningRetry): Step<RetryWrites> {
  const { atMs, leadsForMs, view } = input;
  const { operation, retry } = facts;
  const stack = operation.Subject;
  const stop = (reason: string, state: Ending["state"] = "cancelled"): Step<RetryWrites> => {
    const message = `Release ${retry.failed} stays undone, because ${reason}.`;
    return { kind: "change", write: "end", ending: { state, message } };
  };
  if (operation.IsCancelled === true) return stop("a user cancelled this watch period");
  if (facts.epoch !== epochOf(view)) return stop("the cluster was restored");
  const newest = releaseRecords(view, stack).at(-1)?.facts;
  if (newest === undefined) return stop("the stack was removed");
  if (newest.release.UndoOf !== retry.failed || newest.isAcknowledged === true)
    return stop("a user has chosen another release");
  if (findRecord(view, "deployment", stack) !== undefined) return WAIT;
  if (isStackChanged(view, newest, retry)) return stop("another command changed the stack");

  const sinceMs = Date.parse(operation.StartedAt);
  if (retry.failsToo !== true) {
    const undo = newest.release;
    if (retry.symptoms.every((symptom) => failsToo(input, undo, symptom)))
      return retry.symptoms.some((symptom) => mayComeFromMigration(input, undo, symptom))
        ? stop("its migration may have broken the former version too")
        : { kind: "change", write: "fails-too" };
    const hasSeenEnough = Math.min(atMs - sinceMs, leadsForMs) >= FAULT_SHOWS_WITHIN_MS;
    return hasSeenEnough
      ? stop("the former version does not fail in the same way", "succeeded")
      : WAIT;
  }
  if (atMs - sinceMs >= RECOVERS_WITHIN_MS)
    return stop("the former version has not recovered within an hour");
  if (wasRestored(view, stack, Date.parse(newest.release.StartedAt)))
    return stop("its data was restored, and the release may have damaged it");
  const hasRecovered =
    leadsForMs >= FAULT_SHOWS_WITHIN_MS &&
    retry.symptoms.every((symptom) => isOver(input, stack, symptom));
  return hasRecovered ? { kind: "change", write: "retry" } : WAIT;
}

function failsToo(input: WatchInput, undo: Release, symptom: Symptom): boolean {
  const { view } = input;
  if (symptom.kind === "crashes") {
    const startedAtMs = Date.parse(undo.StartedAt);
    return tasksOf(view, symptom.service).some(
      ({ createdAtMs, status }) =>
        createdAtMs >= startedAtMs && status.state === "failed" && !isHostFailure(status),
    );
  }
  const { address } = symptom;
  const periods = countsBetween(input, address, Date.parse(undo.EndedAt ?? undo.StartedAt));
  return keepsFailing(periods, limitOf(view, undo.Stack, symptom), FAILING_PERIODS_MIN);
}

/** A route fails in the same way if it has more than this percentage of errors. */
function limitOf(
  view: StoreView,
  stack: string,
  { address, percentage }: Extract<Symptom, { kind: "errors" }>,
): number {
  return Math.max(limitAfter(baselineOf(view, stack, address)), percentage / 2);
}

/** An undo leaves the migrations, so they explain a failure of both versions, unless either has worked after them. */
function mayComeFromMigration(input: WatchInput, undo: Release, symptom: Symptom): boolean {
  const { view } = input;
  const { Migrations: migrations = [], Stack: stack } = undo;
  if (migrations.length === 0) return false;
  const untilMs = Date.parse(undo.StartedAt);
  const failed = releasesOf(view, stack).find(({ Number }) => Number === undo.UndoOf);
  const migratedAtMs = Math.max(
    // The undo has removed a migration that the former version lacks, with its tasks.
    ...migrations.map(
      (name) =>
        tasksOf(view, name).findLast(({ status }) => status.state === "complete")?.updatedAtMs ??
        Date.parse(failed?.EndedAt ?? undo.StartedAt),
    ),
  );
  if (symptom.kind === "errors") {
    // Without the counts of that time, the one further try decides.
    if (input.atMs - migratedAtMs > Math.min(input.leadsForMs, COUNTS_KEPT_MS)) return false;
    const limit = limitAfter(baselineOf(view, stack, symptom.address));
    return !countsBetween(input, symptom.address, migratedAtMs - OVERLAP_MS, untilMs).some(
      (counts) => counts.requests > 0 && errorPercentage(counts) <= limit,
    );
  }
  const service = view.serviceByName(symptom.service);
  return !(service === undefined ? [] : view.tasksOfService(service.id)).some(
    ({ ranAtMs = Infinity, updatedAtMs }) =>
      Math.min(updatedAtMs, untilMs) - Math.max(ranAtMs, migratedAtMs) >= FAULT_SHOWS_WITHIN_MS,
  );
}

/** Whether a user has given other data to a service that the stack may need. */
function wasRestored(view: StoreView, stack: string, sinceMs: number): boolean {
  const restored = allVolumes(view).filter(({ backups }) =>
    backups.history.some(
      ({ by, changedNothing, endedAtMs, operation }) =>
        by === "user" &&
        (operation === "restore" || operation === "revert") &&
        changedNothing !== true &&
        endedAtMs >= sinceMs,
    ),
  );
  if (restored.length === 0) return false;
  const related = new Set(relatedServices(view, stack).map(({ id }) => id));
  return restored.some(
    (volume) =>
      (volume.policy !== undefined && related.has(volume.policy.serviceId)) ||
      tasksOfVolume(view, volume).some(({ serviceId }) => related.has(serviceId)),
  );
}

/** A route without requests, or a service without tasks, has not shown that it works. */
function isOver(input: WatchInput, stack: string, symptom: Symptom): boolean {
  const { atMs, view } = input;
  const sinceMs = atMs - FAULT_SHOWS_WITHIN_MS;
  if (symptom.kind === "crashes") {
    const tasks = tasksOf(view, symptom.service).filter(({ desired }) => shouldRun(desired));
    return tasks.length > 0 && tasks.every((task) => isReady(task) && task.updatedAtMs <= sinceMs);
  }
  const periods = countsBetween(input, symptom.address, sinceMs);
  const limit = limitOf(view, stack, symptom);
  return periods.length > 0 && periods.every((counts) => errorPercentage(counts) <= limit);
}

/** Lists the tasks of the service's present revision. */
function tasksOf(view: StoreView, name: string): Task[] {
  const service = view.serviceByName(name);
  if (service === undefined) return [];
  return view.tasksOfService(service.id).filter(({ revision }) => revision === service.revision);
}
