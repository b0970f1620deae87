/**
 * Events of the certificates of routes. Each follows from one change of a record, so it occurs once,
 * whichever manager leads. They replace the events of the secrets that hold the records.
 */
import type { Secret } from "../../../../shared/model/secret.js";
import { type Failure, recordOf, type Stored } from "../../../routes/certificates/core/records.js";
import type { Attributes, Change, ClusterEvent } from "./cluster-event.js";

/** @returns undefined for a user's secret */
export function certificateEvents(change: Change<Secret>): readonly ClusterEvent[] | undefined {
  const [before, after] = [recordOf(change.before), recordOf(change.after)];
  if (after === undefined) return before && [];
  const name = after.kind === "local" ? after.hosts.join(",") : after.key;
  const { id, updatedAtMs: atMs } = after.secret;
  return actionsOf(before, after).map(([action, attributes]) => ({
    type: "certificate",
    action,
    id,
    attributes: { name, ...attributes },
    atMs,
  }));
}

function actionsOf(before: Stored | undefined, after: Stored): [string, Attributes][] {
  if (after.kind === "acme" || after.kind === "local")
    return [["issued", { source: after.kind, expires: new Date(after.notAfterMs).toISOString() }]];
  const actions: [string, Attributes][] = [];
  const [earlier, failure] = [failureOf(before), failureOf(after)];
  // An outage is one event, however many attempts it takes.
  if (failure && failure.atMs !== earlier?.atMs && failure.outages <= 1)
    actions.push(["failed", { message: failure.problem }]);
  if (after.kind !== "name") return actions;
  const { check, expiringMs } = before?.kind === "name" ? before : {};
  if (after.check?.isLasting && !check?.isLasting)
    actions.push(["failed", { message: after.check.problem }]);
  if (after.expiringMs !== undefined && after.expiringMs !== expiringMs)
    actions.push(["expiring", { expires: new Date(after.expiringMs).toISOString() }]);
  return actions;
}

function failureOf(record: Stored | undefined): Failure | undefined {
  return record && "failure" in record ? record.failure : undefined;
}
