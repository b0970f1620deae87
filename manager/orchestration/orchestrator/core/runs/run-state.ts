/**
 * The stored runs of a job: which may overlap, which are remembered, and when the next is due. Features
 * and users begin runs.
 */
import {
  cronText,
  lastRunNumber,
  type Run,
  type Schedule,
  type ScheduleState,
} from "../../../../../shared/model/schedule.js";
import type { Service } from "../../../../../shared/model/service.js";
import { nextRunAtMs } from "../../../../../shared/settings/core/run-times.js";

/** This many ended runs keep their tasks, and with them their containers and logs. */
const RUNS_KEPT = 10;
/** Skipped runs are counted apart, so that they do not displace the logs of the others. */
const SKIPS_KEPT = 3;
/** With the overlap `allow`, runs that hang would otherwise fill the cluster. */
const RUNNING_MAX = 10;

/**
 * Returns the stored state. If the schedule has changed, the next time is the first one after that
 * change.
 */
export function currentState(
  { schedule: stored, updatedAtMs }: Pick<Service, "schedule" | "updatedAtMs">,
  { cron, isSuspended }: Schedule,
): ScheduleState {
  // The basis is the expression from which the next time was computed.
  const basis = isSuspended ? "" : cronText(cron);
  if (stored?.basis === basis) return stored;
  const nextAtMs = isSuspended ? undefined : nextRunAtMs(cron, updatedAtMs);
  return stateOf(basis, nextAtMs, stored?.runs ?? []);
}

/** @returns why no run can start now */
export function overlapRefusal(runs: readonly Run[], { overlap }: Schedule): string | undefined {
  const running = runs.filter(isRunning);
  if (running.length >= RUNNING_MAX) return `${RUNNING_MAX} runs are still running`;
  const [first] = running;
  return first && overlap === "skip" ? `run ${first.number} is still running` : undefined;
}

/** Adds a new run. The caller has checked `overlapRefusal`. */
export function withStart(
  runs: readonly Run[],
  { overlap }: Schedule,
  times: Pick<Run, "dueAtMs" | "startedAtMs">,
): readonly Run[] {
  const number = lastRunNumber(runs) + 1;
  const earlier = runs.map((run) =>
    overlap === "replace" && isRunning(run)
      ? failed(run, `replaced by run ${number}`, times.startedAtMs)
      : run,
  );
  return [...withoutOldest(earlier), { number, state: "running", message: "", ...times }];
}

export function failed(run: Run, message: string, endedAtMs: number): Run {
  return { ...run, state: "failed", message, endedAtMs };
}

export function isRunning({ state }: Run): boolean {
  return state === "running";
}

export function withoutOldest(runs: readonly Run[]): Run[] {
  const skipped = runs.filter(({ state }) => state === "skipped");
  const ended = runs.filter(({ state }) => state === "completed" || state === "failed");
  // One place stays free for the newest run, which ends without another call of this function.
  const endedKept = RUNS_KEPT - 1;
  const oldest = [...skipped.slice(0, -SKIPS_KEPT), ...ended.slice(0, -endedKept)];
  return runs.filter((run) => !oldest.includes(run));
}

export function stateOf(
  basis: string,
  nextAtMs: number | undefined,
  runs: readonly Run[],
): ScheduleState {
  return { basis, ...(nextAtMs !== undefined && { nextAtMs }), runs };
}
