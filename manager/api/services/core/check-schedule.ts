/** Validates the labels of a schedule, and warns of settings without the expected effect. */
import { SECOND_MS } from "../../../../shared/core/time.js";
import type { ServiceFrame } from "../../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import { canarySettings } from "../../../../shared/model/canary.js";
import { cronProblem } from "../../../../shared/model/cron.js";
import {
  CRONJOB_LABELS,
  isScheduled,
  OVERLAPS,
  parseBoolean,
  SCHEDULE_FORMAT,
  SCHEDULE_LABELS,
  scheduleOf,
} from "../../../../shared/model/schedule.js";
import { isJob, type Service, serviceName } from "../../../../shared/model/service.js";
import { parseDurationMs } from "../../../../shared/model/timestamp.js";
import { checkReadableByManagers } from "../../../store/core/manager-formats.js";
import type { StoreView } from "../../../store/core/view.js";

type Form = readonly [isValid: (text: string) => boolean, expected: string];

const BOOLEAN: Form = [(text) => parseBoolean(text) !== undefined, "true or false"];
const DURATION: Form = [
  (text) => (parseDurationMs(text) ?? 0) >= SECOND_MS,
  "a duration of 1s or more, such as 90s or 2h",
];
const FORMS: Readonly<Record<string, Form>> = {
  [SCHEDULE_LABELS.overlap]: [
    (text) => OVERLAPS.some((one) => one === text),
    "skip, replace or allow",
  ],
  [SCHEDULE_LABELS.maxDelay]: DURATION,
  [SCHEDULE_LABELS.timeout]: DURATION,
  [SCHEDULE_LABELS.suspended]: BOOLEAN,
  [CRONJOB_LABELS.enable]: BOOLEAN,
  [CRONJOB_LABELS.skipRunning]: BOOLEAN,
  [CRONJOB_LABELS.replicas]: [(text) => /^[1-9]\d{0,5}$/.test(text), "a number from 1 to 999999"],
};

/** @throws InvalidArgumentError */
export function checkSchedule(frame: ServiceFrame): void {
  const problem = labelProblem(frame) ?? scheduleProblem(frame);
  if (problem !== undefined) throw new InvalidArgumentError(problem);
}

function labelProblem(frame: ServiceFrame): string | undefined {
  const known: readonly string[] = Object.values(SCHEDULE_LABELS);
  for (const label of Object.keys(frame.Labels ?? {})) {
    const text = frame.Labels?.[label] ?? "";
    const form = Object.hasOwn(FORMS, label) ? FORMS[label] : undefined;
    if (form?.[0](text) === false) return `invalid label ${label}=${text}: must be ${form[1]}`;
    if (!label.startsWith(`${SCHEDULE_LABELS.cron}.`)) continue;
    if (!known.includes(label)) return `unknown label ${label}: use ${known.join(", ")}`;
    if (!isScheduled(frame)) return `the label ${label} needs a schedule`;
  }
  return undefined;
}

function scheduleProblem(frame: ServiceFrame): string | undefined {
  const schedule = scheduleOf(frame);
  if (schedule === undefined) return undefined;
  const { Labels = {} } = frame;
  const isOwn = SCHEDULE_LABELS.cron in Labels;
  if (isOwn && !isJob(frame))
    return "only a job can have a schedule: create the service with the mode replicated-job or global-job";
  if (!isOwn && !(CRONJOB_LABELS.cron in Labels))
    return `the label ${CRONJOB_LABELS.enable} needs the label ${CRONJOB_LABELS.cron}`;
  if (canarySettings(frame).count > 0) return "a service with a schedule cannot have canaries";
  return cronProblem(schedule.cron);
}

/**
 * @throws FailedPreconditionError a manager of an earlier release would run the job at once
 * @throws InvalidArgumentError so would this one
 */
export function checkScheduleChange(view: StoreView, before: Service, after: ServiceFrame): void {
  if (isScheduled(after) && !isScheduled(before.frame))
    checkReadableByManagers(view, SCHEDULE_FORMAT);
  if (before.schedule !== undefined && isJob(after) && !isScheduled(after))
    throw new InvalidArgumentError(
      `without its schedule, the job ${serviceName(after)} would run at once: suspend the schedule, or remove the service`,
    );
}

export function scheduleWarnings(frame: ServiceFrame, template: TaskSpec): string[] {
  const schedule = scheduleOf(frame);
  if (schedule === undefined) return [];
  const known: readonly string[] = Object.values(CRONJOB_LABELS);
  const ignored = Object.keys(frame.Labels ?? {})
    .filter((label) => label.startsWith("swarm.cronjob.") && !known.includes(label))
    .map((label) => `the label ${label} is ignored.`);
  const { Condition, MaxAttempts = 0 } = template.RestartPolicy ?? {};
  const ends = schedule.timeoutMs < Infinity || schedule.overlap === "replace";
  if (ends || Condition === "none" || MaxAttempts > 0) return ignored;
  return [
    ...ignored,
    "a run whose task keeps failing never ends: set a timeout, a number of restart attempts, or the restart condition none.",
  ];
}
