/** The settings with which a service scales with its load. */
import { DAY_MS, HOUR_MS, SECOND_MS } from "../../../core/time.js";
import type { ServiceFrame } from "../../../docker-api/service-spec.js";
import { group } from "../../../model/settings/setting.js";
import { DURATION, durationUpTo, numeric, type Syntax } from "../../../model/settings/syntax.js";
import { COMMAND } from "../../../model/settings/table/ready.js";

const POSITIVE_NUMBER = numeric(
  /^(?!0*\.?0*$)\d{1,9}(?:\.\d{1,3})?$/,
  "a number above 0, such as 10 or 2.5",
);

function durationBetween(minMs: number, maxMs: number, expected: string): Syntax<number> {
  return { ...DURATION, ...durationUpTo(maxMs, expected, minMs) };
}

export const AUTOSCALE = group(
  {
    title: "Autoscaling",
    page: "guides/autoscaling.md",
    place: "service",
    labelPrefix: "skep.autoscale",
    flagPrefix: "autoscale",
    compose: { section: "service", key: "x-autoscale" },
    switch: "max",
    unknown: "refused",
  },
  {
    min: {
      summary: "Keep at least this many replicas",
      syntax: { ...numeric(/^[1-9]\d{0,4}$/, "a number from 1 to 99999"), notation: "count" },
      default: "1",
      role: "operator",
    },
    max: {
      summary: "Scale with the load, up to this many replicas (0 turns autoscaling off)",
      syntax: { ...numeric(/^(?:0|[1-9]\d{0,4})$/, "a number from 0 to 99999"), notation: "count" },
      default: "0",
      role: "operator",
    },
    cpu: {
      summary: "Aim at this percentage of a task's CPU limit, or of one core if it has no limit",
      syntax: numeric(/^[1-9]\d{0,3}%?$/, "a whole percentage above 0, such as 60%"),
      role: "operator",
    },
    requests: {
      summary: "Aim at this many requests in flight per task",
      syntax: POSITIVE_NUMBER,
      role: "operator",
    },
    cmd: {
      summary: "Scale by the number that this command prints in one task, such as a queue's length",
      syntax: COMMAND,
      role: "operator",
    },
    perTask: {
      summary: "Run one task for this much of the command's number",
      syntax: POSITIVE_NUMBER,
      role: "operator",
    },
    interval: {
      summary: "Time between runs of the command",
      syntax: durationBetween(SECOND_MS, HOUR_MS, "a duration from 1s to 1h"),
      default: "3s",
      role: "operator",
    },
    downAfter: {
      summary: "Remove replicas once they have not been needed for this time",
      syntax: durationBetween(10 * SECOND_MS, DAY_MS, "a duration from 10s to 24h"),
      default: "5m",
      role: "operator",
    },
    warmUp: {
      summary: "For this time after a task is ready, its CPU time causes no scaling",
      syntax: durationBetween(SECOND_MS, HOUR_MS, "a duration from 1s to 1h"),
      default: "30s",
      role: "operator",
    },
  },
);

export type AutoscaleSettings = ReturnType<typeof AUTOSCALE.read>;

/** @returns undefined unless the service scales with its load */
export function autoscaleSettings({
  Labels,
}: Pick<ServiceFrame, "Labels">): AutoscaleSettings | undefined {
  if (Labels?.[AUTOSCALE.labels.max] === undefined) return undefined;
  const settings = AUTOSCALE.read(Labels);
  return settings.max === 0 ? undefined : settings;
}
