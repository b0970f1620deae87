/** The state of nodes, services and tasks in a word and a colour. */
import type { NodeSummary, ServiceSummary, TaskSummary } from "../../shared/docker-api/overview.js";
import type { JobRun, ScheduleStatus } from "../../shared/docker-api/service-spec.js";
import { lastRun } from "../../shared/model/schedule-text.js";
import { type DesiredState, shouldRun } from "../../shared/model/task-state.js";

export interface Health {
  readonly tone: "good" | "busy" | "bad" | "off";
  readonly text: string;
}

export function nodeHealth({ Availability, State }: NodeSummary): Health {
  if (State !== "ready") return { tone: State === "down" ? "bad" : "busy", text: State };
  return Availability === "active"
    ? { tone: "good", text: State }
    : { tone: "off", text: Availability };
}

export const RUN_TONES: Readonly<Record<JobRun["State"], Health["tone"]>> = {
  running: "busy",
  completed: "good",
  failed: "bad",
  skipped: "off",
};

export function serviceHealth(service: ServiceSummary): Health {
  const { Desired, Mode, Running, Schedule, Update } = service;
  if (Schedule !== undefined) return scheduleHealth(Schedule);
  if (Update?.State.endsWith("paused") === true) return { tone: "bad", text: "update paused" };
  if (Update?.CanaryFrom !== undefined) return { tone: "busy", text: "holds at canaries" };
  if (Update?.State === "updating") return { tone: "busy", text: "updating" };
  if (Update?.State === "rollback_started") return { tone: "busy", text: "rolling back" };
  if (Desired === 0) return { tone: "off", text: Mode === "job" ? "done" : "no tasks" };
  if (Mode === "job")
    return Running > 0 ? { tone: "good", text: "running" } : { tone: "busy", text: "incomplete" };
  if (Running > 0 && service.Primaries === "none") return { tone: "bad", text: "no primary" };
  if (service.Primaries === "several") return { tone: "bad", text: "several primaries" };
  if (Running >= Desired) return { tone: "good", text: "healthy" };
  return Running === 0 ? { tone: "bad", text: "down" } : { tone: "busy", text: "degraded" };
}

function scheduleHealth(schedule: ScheduleStatus): Health {
  const state = lastRun(schedule)?.State;
  if (state === "running") return { tone: "busy", text: state };
  if (schedule.Suspended) return { tone: "off", text: "suspended" };
  return state === "failed"
    ? { tone: "bad", text: "last run failed" }
    : { tone: "good", text: "scheduled" };
}

export function taskHealth(task: TaskSummary, node: NodeSummary | undefined): Health {
  const { State: text } = task;
  if (text === "failed" || text === "rejected") return { tone: "bad", text };
  if (hasEnded(task)) return { tone: "off", text };
  if (node?.State === "down") return { tone: "bad", text: "lost" };
  if (!shouldRun(task.DesiredState as DesiredState)) return { tone: "off", text: "stopping" };
  const { NotReady, Role } = task;
  if (Role === "superseded" || Role === "unresponsive") return { tone: "bad", text: Role };
  if (NotReady !== undefined)
    return { tone: "busy", text: Role ? `${Role}, not ready` : "not ready" };
  return { tone: text === "running" ? "good" : "busy", text: Role ?? text };
}

export function hasEnded({ EndedAtMs }: TaskSummary): boolean {
  return EndedAtMs !== undefined;
}
