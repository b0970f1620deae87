/**
 * The planner of the watch that follows an undo. Skep cannot see a database outside the cluster, but it can see
 * whether the undo has helped. If the former version fails in the same way, and later recovers without any change,
 * the cause was not in the release, and the stack returns to it. Times are on the wall clock.
 */
import { HOUR_MS, SECOND_MS } from "../../../../shared/core/time.js";
import type { Release } from "../../../../shared/docker-api/release.js";
import { isReady, type Task } from "../../../../shared/model/task.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import type { OperationFacts } from "../../../../shared/records/operation.js";
import type { RetryState, Symptom } from "../../../../shared/records/watch.js";
import type { Ending } from "../../../operations/core/progress.js";
import type { Step } from "../../../operations/core/step.js";
import { errorPercentage, limitAfter } from "../../../orchestration/canaries/core/verdict.js";
import { findRecord } from "../../../records/core/read-records.js";
import { countsBetween } from "../../../routes/traffic/core/counted-periods.js";
import { epochOf } from "../../../store/core/epoch.js";
import type { StoreView } from "../../../store/core/view.js";
import { releaseRecords } from "../../core/read-releases.js";
import { baselineOf } from "./baseline.js";
import { OBSERVED_MS } from "./judge-services.js";
import { isStackChanged, type WatchInput } from "./plan-watch.js";
import { keepsFailing } from "./route-errors.js";

/** After this time, users no longer expect that the stack changes by itself. */
const RECOVERS_WITHIN_MS = HOUR_MS;
/** A single period may have the errors of the requests that the undo has cut off. */
const FAILING_PERIODS_MIN = 2;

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
  if (operation.IsCancelled === true) return stop("a user cancelled this watch");
  if (facts.epoch !== epochOf(view)) return stop("the cluster was restored");
  const newest = releaseRecords(view, stack).at(-1)?.facts;
  if (newest === undefined) return stop("the stack was removed");
  if (newest.release.UndoOf !== retry.failed || newest.isAcknowledged === true)
    return stop("a user has chosen another release");
  if (findRecord(view, "deployment", stack) !== undefined) return WAIT;
  if (isStackChanged(view, newest, retry)) return stop("another command changed the stack");

  const sinceMs = Date.parse(operation.StartedAt);
  if (retry.failsToo !== true) {
    if (retry.symptoms.every((symptom) => failsToo(input, newest.release, symptom)))
      return { kind: "change", write: "fails-too" };
    const hasSeenEnough = Math.min(atMs - sinceMs, leadsForMs) >= OBSERVED_MS;
    return hasSeenEnough
      ? stop("the former version does not fail in the same way", "succeeded")
      : WAIT;
  }
  if (atMs - sinceMs >= RECOVERS_WITHIN_MS)
    return stop("the former version has not recovered within an hour");
  const hasRecovered =
    leadsForMs >= OBSERVED_MS && retry.symptoms.every((symptom) => isOver(input, stack, symptom));
  return hasRecovered ? { kind: "change", write: "retry" } : WAIT;
}

function failsToo(input: WatchInput, undo: Release, symptom: Symptom): boolean {
  const { view } = input;
  if (symptom.kind === "crashes") {
    const startedAtMs = Date.parse(undo.StartedAt);
    return tasksOf(view, symptom.service).some(
      ({ createdAtMs, status }) =>
        createdAtMs >= startedAtMs && status.state === "failed" && status.endedUnobserved !== true,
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

/** A route without requests has not shown that it works. */
function isOver(input: WatchInput, stack: string, symptom: Symptom): boolean {
  const { atMs, view } = input;
  const sinceMs = atMs - OBSERVED_MS;
  if (symptom.kind === "crashes")
    return tasksOf(view, symptom.service)
      .filter(({ desired }) => shouldRun(desired))
      .every((task) => isReady(task) && task.updatedAtMs <= sinceMs);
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
