/** How the command line and the dashboard describe a schedule and its runs. */
import { goDuration, SECOND_MS, SECOND_NS } from "../core/time.js";
import type { JobRun, ScheduleStatus } from "../docker-api/service-spec.js";
import { ON_ROUTERS } from "./settings/table/schedule.js";

/** @param time formats the time of the next run */
export function nextRunText(
  { NextAt, Runs, Schedule, Suspended }: ScheduleStatus,
  time: (atMs: number) => string,
): string {
  if (Schedule === ON_ROUTERS && !Suspended)
    return Runs[0]?.State === "failed" ? "to be retried" : "next run when the routers change";
  if (NextAt === undefined) return Suspended ? "suspended" : "no next run";
  return `next run ${time(Date.parse(NextAt))}`;
}

/** The newest run that was not skipped. */
export function lastRun({ Runs }: ScheduleStatus): JobRun | undefined {
  return Runs.find(({ State }) => State !== "skipped");
}

/** Rounded to seconds; `-` for a run that is running or was skipped. */
export function runDuration({ EndedAt, StartedAt, State }: JobRun): string {
  if (EndedAt === undefined || State === "skipped") return "-";
  const seconds = (Date.parse(EndedAt) - Date.parse(StartedAt)) / SECOND_MS;
  return seconds < 1 ? "<1s" : goDuration(Math.round(seconds) * SECOND_NS);
}

/** `2027-03-28 01:00:00 UTC` */
export function utcTime(atMs: number): string {
  return `${new Date(atMs).toISOString().slice(0, 19).replace("T", " ")} UTC`;
}
