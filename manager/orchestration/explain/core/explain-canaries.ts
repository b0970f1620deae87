/** The requests, errors and latency of each revision of a service whose update holds. */
import type { CanaryStatus } from "../../../../shared/docker-api/plan-and-explain.js";
import { isCanary, stableRevision } from "../../../../shared/model/canary.js";
import type { Service } from "../../../../shared/model/service.js";
import type { Task } from "../../../../shared/model/task.js";
import { percentiles } from "../../../../shared/model/traffic.js";
import type { StoreView } from "../../../store/core/view.js";
import { judgeCanaries } from "../../canaries/core/judge-canaries.js";
import {
  byCountedRevision,
  countedRevision,
  NO_REQUESTS,
  type ServiceTraffic,
} from "../../canaries/core/sum-traffic.js";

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
  const taskRevisions = running.map(({ revision }) => countedRevision(view, service, revision));
  const numbers = new Set([stable, service.revision, ...taskRevisions]);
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
          Running: taskRevisions.filter((number) => number === revision).length,
          Requests: requests,
          Errors: errors,
          ...percentiles(latencies),
        };
      }),
  };
}
