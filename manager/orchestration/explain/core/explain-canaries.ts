/** The requests, errors and latency of each revision of a service whose update holds. */
import { NS_PER_MS } from "../../../../shared/core/time.js";
import type { CanaryStatus } from "../../../../shared/docker-api/plan-and-explain.js";
import { isCanary, stableRevision } from "../../../../shared/model/canary.js";
import type { Service } from "../../../../shared/model/service.js";
import type { Task } from "../../../../shared/model/task.js";
import { LATENCY_BOUNDS_MS } from "../../../../shared/model/traffic.js";
import type { StoreView } from "../../../store/core/view.js";
import {
  byCountedRevision,
  countedRevision,
  NO_REQUESTS,
  type ServiceTraffic,
} from "../../canaries/core/sum-traffic.js";
import { judgeCanaries } from "../../canaries/core/verdict.js";

/** @returns undefined unless an update holds */
export function explainCanaries(
  view: StoreView,
  service: Service,
  running: readonly Task[],
  reported: ServiceTraffic,
): CanaryStatus | undefined {
  const stable = stableRevision(service);
  if (stable === undefined) return undefined;
  const traffic = byCountedRevision(view, service, reported);
  const ofTasks = running.map(({ revision }) => countedRevision(view, service, revision));
  const numbers = new Set([stable, service.revision, ...ofTasks]);
  const { kind, reason } = judgeCanaries(service, traffic);
  return {
    Verdict: kind,
    Reason: reason,
    Revisions: [...numbers]
      .sort((a, b) => a - b)
      .map((revision) => {
        const { errors, latencies, requests } = traffic.get(revision) ?? NO_REQUESTS;
        return {
          Revision: revision,
          Role: isCanary(service, { revision }) ? "canary" : "stable",
          Running: ofTasks.filter((one) => one === revision).length,
          Requests: requests,
          Errors: errors,
          ...(requests > 0 && { P50: quantile(latencies, 0.5), P95: quantile(latencies, 0.95) }),
        };
      }),
  };
}

/** In nanoseconds. As in Prometheus, it is interpolated within its bucket, up to the last bound. */
function quantile(buckets: readonly number[], share: number): number {
  let rank = share * buckets.reduce((sum, count) => sum + count, 0);
  let lowerMs = 0;
  for (const [bucket, upperMs] of LATENCY_BOUNDS_MS.entries()) {
    const count = buckets[bucket] ?? 0;
    if (count > 0 && rank <= count)
      return Math.round((lowerMs + ((upperMs - lowerMs) * rank) / count) * NS_PER_MS);
    rank -= count;
    lowerMs = upperMs;
  }
  return lowerMs * NS_PER_MS;
}
