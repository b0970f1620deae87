/** Decides from the routers' counts whether canaries answer with too many errors. */
import { canarySettings } from "../../../../shared/model/canary.js";
import type { Service } from "../../../../shared/model/service.js";
import { type Counts, NO_REQUESTS, type ServiceTraffic } from "./sum-traffic.js";

export interface Verdict {
  /** `none`: there is no limit, or there are too few requests. Only `failing` ends the hold. */
  readonly kind: "none" | "passing" | "failing";
  readonly reason: string;
}

/** With fewer, the retries of a single client could abort an update. */
const REQUESTS_MIN = 20;
/** Standard deviations. The usual 1.96 is for one test, and this one is repeated every second. */
const Z = 3;

/** Judges the service's current revision: earlier canaries of the same hold do not count. */
export function judgeCanaries(
  { frame, revision }: Pick<Service, "frame" | "revision">,
  traffic: ServiceTraffic,
): Verdict {
  const { maxErrors } = canarySettings(frame);
  if (maxErrors === undefined) return { kind: "none", reason: "no limit of errors is set" };
  const all = traffic.get(revision) ?? NO_REQUESTS;
  if (all.requests < REQUESTS_MIN) {
    const reason = `revision ${revision} has had ${all.requests} of the ${REQUESTS_MIN} requests that a verdict needs`;
    return { kind: "none", reason };
  }
  const exceeds = (counts: Counts): boolean =>
    counts.requests >= REQUESTS_MIN && lowerBound(counts) * 100 > maxErrors;
  const describe = ({ errors, requests }: Counts, period = ""): string =>
    `${errors} of ${requests} requests to revision ${revision} failed${period}, and the limit is ${maxErrors}%`;
  if (exceeds(all)) return { kind: "failing", reason: describe(all) };
  if (exceeds(all.recent))
    return { kind: "failing", reason: describe(all.recent, " in the last minute") };
  return (all.errors / all.requests) * 100 > maxErrors
    ? { kind: "none", reason: `${describe(all)}, but that may be chance` }
    : { kind: "passing", reason: describe(all) };
}

/** The lower end of the score interval of the ratio of errors (Wilson, 1927). */
function lowerBound({ errors, requests }: Counts): number {
  const spread = Z * Math.sqrt((errors * (requests - errors)) / requests + Z ** 2 / 4);
  return (errors + Z ** 2 / 2 - spread) / (requests + Z ** 2);
}
