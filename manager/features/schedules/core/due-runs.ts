/**
 * Decides which runs of a schedule begin. The next time is stored, and advances in the write that
 * records a run: neither a new leader nor a clock that is set back can start that run again.
 */
import { nextTimeMs } from "../../../../shared/model/cron.js";
import {
  lastRunNumber,
  type Run,
  type Schedule,
  type ScheduleState,
} from "../../../../shared/model/schedule.js";
import {
  overlapRefusal,
  stateOf,
  withoutOldest,
  withStart,
} from "../../../orchestration/orchestrator/core/runs/run-state.js";

/**
 * However many times are due, at most one run begins: the run for the first time that is not too
 * late.
 */
export function withDueRun(state: ScheduleState, schedule: Schedule, atMs: number): ScheduleState {
  const { basis, nextAtMs: firstMs } = state;
  if (firstMs === undefined || firstMs > atMs) return state;
  const { cron, maxDelayMs } = schedule;
  const isLate = atMs - firstMs > maxDelayMs;
  const dueAtMs = isLate ? nextTimeMs(cron, atMs - maxDelayMs - 1) : firstMs;
  let { runs } = state;
  if (isLate) runs = withSkip(runs, firstMs, atMs, "it could not start within its max delay");
  if (dueAtMs !== undefined && dueAtMs <= atMs) {
    const refusal = overlapRefusal(runs, schedule);
    runs =
      refusal === undefined
        ? withStart(runs, schedule, { dueAtMs, startedAtMs: atMs })
        : withSkip(runs, dueAtMs, atMs, refusal);
  }
  return stateOf(basis, nextTimeMs(cron, atMs), runs);
}

function withSkip(runs: readonly Run[], dueAtMs: number, atMs: number, message: string): Run[] {
  const number = lastRunNumber(runs) + 1;
  const times = { dueAtMs, startedAtMs: atMs, endedAtMs: atMs };
  return withoutOldest([...runs, { number, state: "skipped", message, ...times }]);
}
