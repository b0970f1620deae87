/**
 * The schedule of a job, and its runs. The settings are labels, because Docker's clients drop unknown
 * fields of a spec; those of swarm-cronjob have the same effect.
 */
import { MINUTE_MS } from "../core/time.js";
import type { ServiceFrame } from "../docker-api/service-spec.js";
import type { Cron } from "./cron.js";
import { readSetting } from "./settings/setting.js";
import { CRONJOB, ON_ROUTERS, SCHEDULE } from "./settings/table/schedule.js";

/** The format of the state that has schedules. */
export const SCHEDULE_FORMAT = 8;
/** The format that has address jobs, and tasks with an environment of their own. */
export const ADDRESS_JOB_FORMAT = 9;

/** A run that hangs must end, so that it is retried. This leaves time to pull an image. */
const ADDRESS_JOB_TIMEOUT_MS = 2 * MINUTE_MS;

export const SCHEDULE_LABELS = SCHEDULE.labels;
export const CRONJOB_LABELS = CRONJOB.labels;

export interface Schedule {
  readonly cron: Cron;
  /** What a new run does while an earlier one has not ended. */
  readonly overlap: ReturnType<typeof SCHEDULE.read>["overlap"];
  /** How late a run may start; Infinity without a limit. */
  readonly maxDelayMs: number;
  /** How long a run may take; Infinity if there is no limit. */
  readonly timeoutMs: number;
  readonly isSuspended: boolean;
}

export interface ScheduleState {
  /** The expression and the zone that `nextAtMs` was computed for; empty while suspended. */
  readonly basis: string;
  /** All earlier times have been started or skipped. Absent if no time is to come. */
  readonly nextAtMs?: number;
  /** The runs that have not ended, and the last ones that have; oldest first. */
  readonly runs: readonly Run[];
}

export interface Run {
  /** Counts from 1, and includes skipped runs. */
  readonly number: number;
  readonly state: "running" | "completed" | "failed" | "skipped";
  /** Why it failed or was skipped; otherwise empty. */
  readonly message: string;
  /** The time of the schedule; absent if a user started it. */
  readonly dueAtMs?: number;
  readonly startedAtMs: number;
  readonly endedAtMs?: number;
}

type Labelled = Pick<ServiceFrame, "Labels">;

export function isScheduled({ Labels = {} }: Labelled): boolean {
  return SCHEDULE_LABELS.cron in Labels || readSetting(CRONJOB.rows.enable, Labels) === true;
}

export function isAddressJob(frame: Labelled | undefined): boolean {
  return frame?.Labels?.[SCHEDULE_LABELS.cron] === ON_ROUTERS;
}

/** Invalid settings have their defaults. Only a leader of an earlier release stores them. */
export function scheduleOf(frame: Labelled): Schedule | undefined {
  if (!isScheduled(frame)) return undefined;
  const { Labels = {} } = frame;
  const own = SCHEDULE_LABELS.cron in Labels ? Labels : { ...fromCronjob(Labels), ...Labels };
  const { cron, maxDelay, overlap, suspended, timeout, timezone } = SCHEDULE.read(own);
  const timeZone = timezone ?? cron?.zone;
  return {
    cron: { expression: cron?.expression ?? "", ...(timeZone !== undefined && { timeZone }) },
    overlap,
    maxDelayMs: maxDelay ?? Infinity,
    timeoutMs: timeout ?? (isAddressJob(frame) ? ADDRESS_JOB_TIMEOUT_MS : Infinity),
    isSuspended: suspended === true,
  };
}

/** swarm-cronjob replaces a running task, and does not make up for the times that it has missed. */
function fromCronjob(labels: Labelled["Labels"]): Record<string, string> {
  const { schedule = "", skipRunning = false } = CRONJOB.read(labels);
  return {
    [SCHEDULE_LABELS.cron]: schedule,
    [SCHEDULE_LABELS.overlap]: skipRunning ? "skip" : "replace",
    [SCHEDULE_LABELS.maxDelay]: "1m",
  };
}

/** The newest run is always kept, so numbers are not used again. */
export function lastRunNumber(runs: readonly Run[] = []): number {
  return runs.at(-1)?.number ?? 0;
}

/** `30 2 * * * (Europe/Berlin)` */
export function cronText({ expression, timeZone = "UTC" }: Cron): string {
  return expression === ON_ROUTERS ? expression : `${expression} (${timeZone})`;
}
