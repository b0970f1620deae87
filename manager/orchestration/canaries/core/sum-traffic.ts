/** Adds up what the routers have counted for one service. */
import type { NodeId, ServiceId } from "../../../../shared/model/ids.js";
import type { RevisionTraffic } from "../../../../shared/model/traffic.js";

/** The last report of each router. */
export type Reports = ReadonlyMap<NodeId, readonly RevisionTraffic[]>;

export type Counts = Pick<RevisionTraffic, "requests" | "errors">;

export interface CountedRevision extends Counts, Pick<RevisionTraffic, "latencies"> {
  /** Of about the last minute. */
  readonly recent: Counts;
}

/** By the number of the revision. */
export type ServiceTraffic = ReadonlyMap<number, CountedRevision>;

const ZERO: Counts = { requests: 0, errors: 0 };
export const NO_REQUESTS: CountedRevision = { ...ZERO, latencies: [], recent: ZERO };

/** @param earlier the reports from which `recent` is counted */
export function sumTraffic(id: ServiceId, reports: Reports, earlier: Reports): ServiceTraffic {
  const sums = new Map<number, CountedRevision>();
  for (const [nodeId, report] of reports) {
    for (const now of report.filter(({ serviceId }) => serviceId === id)) {
      const before = earlier
        .get(nodeId)
        ?.find(({ revision, serviceId }) => serviceId === id && revision === now.revision);
      const sum = sums.get(now.revision) ?? NO_REQUESTS;
      sums.set(now.revision, {
        ...add(sum, now),
        latencies: now.latencies.map((count, bucket) => count + (sum.latencies[bucket] ?? 0)),
        recent: add(sum.recent, increase(before ?? ZERO, now)),
      });
    }
  }
  return sums;
}

function add(a: Counts, b: Counts): Counts {
  return { requests: a.requests + b.requests, errors: a.errors + b.errors };
}

/** Counts that cannot follow from the earlier ones are those of a router that has restarted. */
function increase(before: Counts, now: Counts): Counts {
  const [requests, errors] = [now.requests - before.requests, now.errors - before.errors];
  return errors >= 0 && errors <= requests ? { requests, errors } : now;
}
