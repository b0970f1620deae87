/** Decides from the routers' counts whether canaries answer with too many errors. */
import { canarySettings } from "../../../../shared/model/canary.js";
import type { Service } from "../../../../shared/model/service.js";
import { type Counts, sumOf } from "../../../../shared/model/traffic.js";
import { NO_REQUESTS, type ServiceTraffic } from "./sum-traffic.js";
import {
  errorPercentage,
  isClearlyAbove,
  limitAfter,
  REQUESTS_MIN,
  withoutWorstClient,
} from "./verdict.js";

export interface Verdict {
  /** `none`: there is no limit, or there are too few requests. */
  readonly kind: "none" | "passing" | "failing";
  readonly reason: string;
  /** The errors exceed the limit, even if they are too few for a verdict. */
  readonly isAboveLimit: boolean;
}

type JudgedService = Pick<Service, "frame" | "revision" | "update">;

/** Percentages of errors, for the whole hold and for its last minute. */
interface Limits {
  readonly whole: number;
  readonly recent: number;
  /** Selects the requests that are compared with the limits. */
  readonly counted: (counts: Counts) => Counts;
}

/** Judges the service's current revision: earlier canaries of the same hold do not count. */
export function judgeCanaries(service: JudgedService, traffic: ServiceTraffic): Verdict {
  const { revision } = service;
  const limits = limitsOf(service, traffic);
  if (limits === undefined)
    return { kind: "none", reason: "no limit of errors is set", isAboveLimit: false };
  const all = traffic.get(revision) ?? NO_REQUESTS;
  const isAboveLimit = errorPercentage(all) > limits.whole;
  const verdict = (kind: Verdict["kind"], reason: string): Verdict => ({
    kind,
    reason,
    isAboveLimit,
  });
  if (all.requests < REQUESTS_MIN)
    return verdict(
      "none",
      `revision ${revision} has had ${all.requests} of the ${REQUESTS_MIN} requests that a verdict needs`,
    );
  const describe = ({ errors, requests }: Counts, limit: number, period = ""): string =>
    `${errors} of ${requests} requests to revision ${revision} failed${period}, and the limit is ${Number(limit.toFixed(2))}%`;
  const total = describe(all, limits.whole);
  if (isClearlyAbove(limits.counted(all), limits.whole)) return verdict("failing", total);
  if (isClearlyAbove(limits.counted(all.recent), limits.recent))
    return verdict("failing", describe(all.recent, limits.recent, " in the last minute"));
  if (isClearlyAbove(all, limits.whole))
    return verdict("none", `${total}, but that may be due to a single client`);
  return isAboveLimit
    ? verdict("none", `${total}, but that may be chance`)
    : verdict("passing", total);
}

function limitsOf({ frame, update }: JudgedService, traffic: ServiceTraffic): Limits | undefined {
  const { maxErrors, promoteAfter } = canarySettings(frame);
  // A user's own limit counts every client, because one tester may be the canaries' only visitor.
  if (maxErrors !== undefined)
    return { whole: maxErrors, recent: maxErrors, counted: (counts) => counts };
  if (promoteAfter === undefined) return undefined;
  const stable = [...traffic]
    .filter(([revision]) => revision < (update?.canaryFrom ?? 0))
    .map(([, counts]) => counts);
  const whole = limitAfter(sumOf(stable));
  const recent = limitAfter(sumOf(stable.map((counts) => counts.recent)));
  return { whole, recent: Math.max(whole, recent), counted: withoutWorstClient };
}
