/**
 * Events of the certificates of routes. Each follows from one change of a record, so it occurs
 * once, whichever manager leads.
 */
import type { Facts, StoredRecord } from "../../../../../shared/records/record.js";
import type { Attributes, ClusterEvent } from "../../../../monitoring/events/core/cluster-event.js";
import type { StoreEvent } from "../../../../store/core/change.js";
import { recordChange } from "../../../../store/records/core/read-records.js";

export function certificateEvents(change: StoreEvent): readonly ClusterEvent[] {
  const { after, before } = recordChange(change) ?? {};
  if (after === undefined || after.isMigrated) return [];
  const name = after.kind === "local-certificate" ? after.facts.hosts.join(",") : after.key;
  return actionsOf(before, after).map(([action, attributes]) => ({
    type: "certificate",
    action,
    id: after.uid,
    attributes: { name, ...attributes },
    atMs: after.updatedAtMs,
  }));
}

function actionsOf(before: StoredRecord | undefined, after: StoredRecord): [string, Attributes][] {
  if (after.kind === "acme-certificate" || after.kind === "local-certificate") {
    if (before?.uid === after.uid) return [];
    const source = after.kind === "acme-certificate" ? "acme" : "local";
    return [["issued", { source, expires: new Date(after.facts.notAfterMs).toISOString() }]];
  }
  const actions: [string, Attributes][] = [];
  const earlier = statusOf(before);
  const { check, expiringMs, failure } = statusOf(after);
  // An outage is one event, however many attempts it takes.
  if (failure && failure.atMs !== earlier.failure?.atMs && failure.outages <= 1)
    actions.push(["failed", { message: failure.problem }]);
  if (check?.isLasting && !earlier.check?.isLasting)
    actions.push(["failed", { message: check.problem }]);
  if (expiringMs !== undefined && expiringMs !== earlier.expiringMs)
    actions.push(["expiring", { expires: new Date(expiringMs).toISOString() }]);
  return actions;
}

function statusOf(record: StoredRecord | undefined): Facts<"certificate-status"> {
  const hasStatus = record?.kind === "certificate-status" || record?.kind === "acme-directory";
  return hasStatus ? record.facts : {};
}
