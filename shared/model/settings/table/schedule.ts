/** The settings of a job's schedule. */
import { cronProblem } from "../../cron.js";
import { group } from "../setting.js";
import { BOOLEAN, checked, DURATION, numeric, oneOf, type Syntax } from "../syntax.js";

export const CRON = checked("a cron expression", (expression) => cronProblem({ expression }));

/** The schedule of an address job, which has no times: it runs when the healthy routers change. */
export const ON_ROUTERS = "@routers";

/** swarm-cronjob takes a time zone in front of the expression. */
const WITH_ZONE = /^(?:CRON_)?TZ=(?<zone>\S+)\s+(?<rest>.*)$/s;

const CRON_WITH_ZONE: Syntax<{ expression: string; zone: string | undefined }> = {
  ...checked(`${CRON.expected}, or ${ON_ROUTERS}`, (text) =>
    text === ON_ROUTERS
      ? undefined
      : cronProblem({ expression: text.replace(WITH_ZONE, "$<rest>") }),
  ),
  parse(text) {
    const { rest: expression = text, zone } = WITH_ZONE.exec(text)?.groups ?? {};
    return { expression, zone };
  },
};

/** The part of a row that all settings for a time zone share. */
export const TIME_ZONE = {
  syntax: checked("a name such as Europe/Berlin", (timeZone) =>
    cronProblem({ expression: "@daily", timeZone }),
  ),
  aliases: ["time-zone", "time_zone"],
};

export const SCHEDULE = group(
  {
    title: "Schedule",
    page: "guides/schedules.md",
    place: "service",
    labelPrefix: "skep.schedule",
    flagPrefix: "schedule",
    compose: { section: "service", key: "x-schedule" },
    main: "cron",
    unknown: "refused",
  },
  {
    cron: {
      summary:
        'Run the job at these times (e.g. "30 2 * * *", "@daily" or "@every 1h30m"), or with "@routers" when the healthy routers change',
      syntax: CRON_WITH_ZONE,
      role: "operator",
    },
    timezone: {
      summary: 'Time zone of the schedule (e.g. "Europe/Berlin") (default "UTC")',
      ...TIME_ZONE,
      formerName: "time-zone",
      role: "operator",
    },
    overlap: {
      summary: "If a run is due before the last has ended",
      syntax: oneOf("skip", "replace", "allow"),
      default: "skip",
      role: "operator",
    },
    maxDelay: {
      summary: "Skip a run that could only start later than this (default no limit)",
      syntax: DURATION,
      role: "operator",
    },
    timeout: {
      summary:
        "Stop a run after this time, as failed; 2m if unset with @routers (default no limit)",
      syntax: DURATION,
      role: "operator",
    },
    suspended: {
      summary: "Start no runs on schedule (=false resumes)",
      syntax: BOOLEAN,
      role: "operator",
    },
  },
);

/**
 * swarm-cronjob's expression is checked with the schedule, because it has no effect without
 * `enable`.
 */
const UNCHECKED_CRON = checked(CRON.expected, () => undefined);

export const CRONJOB = group(
  {
    title: "Schedule of swarm-cronjob",
    page: "guides/schedules.md",
    place: "service",
    labelPrefix: "swarm.cronjob",
    unknown: "ignored",
    worksInDocker: true,
  },
  {
    enable: { summary: "Run the service on a schedule", syntax: BOOLEAN, role: "operator" },
    schedule: { summary: "Its times", syntax: UNCHECKED_CRON, role: "operator" },
    skipRunning: { summary: "Skip a run while another runs", syntax: BOOLEAN, role: "operator" },
    replicas: {
      summary: "Tasks of a run",
      syntax: numeric(/^[1-9]\d{0,5}$/, "a number from 1 to 999999"),
      role: "operator",
    },
  },
);
