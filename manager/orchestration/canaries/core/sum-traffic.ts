/** Adds up what the routers have counted for one service. */
import { isCanary } from "../../../../shared/model/canary.js";
import type { NodeId, ServiceId } from "../../../../shared/model/ids.js";
import { compareRevisions } from "../../../../shared/model/revision.js";
import type { Service } from "../../../../shared/model/service.js";
import {
  addCounts,
  type Counts,
  errorsOfGroup,
  NO_COUNTS,
  type RevisionTraffic,
  type Traffic,
} from "../../../../shared/model/traffic.js";
import type { StoreView } from "../../../store/core/view.js";

/** The last report of each router. */
export type Reports = ReadonlyMap<NodeId, readonly RevisionTraffic[]>;

export interface CountedRevision extends Traffic {
  /** The counts of about the last minute. */
  readonly recent: Counts;
}

/** The traffic of a service, by the number of the revision. */
export type ServiceTraffic = ReadonlyMap<number, CountedRevision>;

export const NO_REQUESTS: CountedRevision = { ...NO_COUNTS, latencies: [], recent: NO_COUNTS };

/** @param earlier the reports from which `recent` is counted */
export function sumTraffic(id: ServiceId, reports: Reports, earlier: Reports): ServiceTraffic {
  const sums = new Map<number, CountedRevision>();
  for (const [nodeId, report] of reports) {
    for (const now of report.filter(({ serviceId }) => serviceId === id)) {
      const before = earlier
        .get(nodeId)
        ?.find(({ revision, serviceId }) => serviceId === id && revision === now.revision);
      addTo(sums, now.revision, { ...now, recent: increase(before ?? NO_COUNTS, now) });
    }
  }
  return sums;
}

/** Canaries keep their revision when only the placement changes, and count as the current one. */
export function countedRevision(view: StoreView, service: Service, revision: number): number {
  if (!isCanary(service, { revision })) return revision;
  const own = view.revision(service.id, revision);
  const current = view.revision(service.id, service.revision);
  return compareRevisions(own, current) === "container" ? revision : service.revision;
}

export function byCountedRevision(
  view: StoreView,
  service: Service,
  traffic: ServiceTraffic,
): ServiceTraffic {
  const sums = new Map<number, CountedRevision>();
  for (const [revision, counted] of traffic)
    addTo(sums, countedRevision(view, service, revision), counted);
  return sums;
}

function addTo(sums: Map<number, CountedRevision>, revision: number, more: CountedRevision): void {
  const sum = sums.get(revision) ?? NO_REQUESTS;
  sums.set(revision, {
    ...addCounts(sum, more),
    latencies: more.latencies.map((count, bucket) => count + (sum.latencies[bucket] ?? 0)),
    recent: addCounts(sum.recent, more.recent),
  });
}

/** Counts that cannot follow from the earlier ones are those of a router that has restarted. */
function increase(before: Counts, now: Counts): Counts {
  const requests = now.requests - before.requests;
  const errors = now.errors - before.errors;
  const errorsByClient = (now.errorsByClient ?? []).map(
    (count, group) => count - errorsOfGroup(before, group),
  );
  const follows = errors >= 0 && errors <= requests && errorsByClient.every((count) => count >= 0);
  return follows ? { requests, errors, errorsByClient } : now;
}
