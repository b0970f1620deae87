/** Finds the records of operations. */
import type { OperationFacts } from "../../../../shared/records/operation.js";
import type { StoreEvent } from "../../../store/core/change.js";
import { epochOf } from "../../../store/core/epoch.js";
import type { StoreView } from "../../../store/core/view.js";
import { findRecord, listRecords } from "../../../store/records/core/read-records.js";
import { fail } from "./step.js";

export function findOperation(view: StoreView, id: string): OperationFacts | undefined {
  return findRecord(view, "operation", id)?.facts;
}

/** The running operations of these kinds, oldest first. */
export function runningOperations(view: StoreView, ...kinds: readonly string[]): OperationFacts[] {
  return listRecords(view, "operation")
    .sort((a, b) => a.createdAtMs - b.createdAtMs)
    .map((record) => record.facts)
    .filter(({ operation }) => operation.State === "running" && kinds.includes(operation.Kind));
}

/** The id of the operation whose record the event has changed, if it has one of these kinds. */
export function changedOperations(event: StoreEvent, ...kinds: readonly string[]): string[] {
  const record = event.type === "record" ? (event.after ?? event.before) : undefined;
  if (record?.kind !== "operation") return [];
  return kinds.includes(record.facts.operation.Kind) ? [record.key] : [];
}

/**
 * A restored backup may bring back an operation that ended long ago.
 * @throws FailedPreconditionError the operation began in an earlier epoch
 */
export function checkEpoch(view: StoreView, { epoch }: Pick<OperationFacts, "epoch">): void {
  if (epoch !== epochOf(view))
    fail("the cluster was restored, or lost its quorum, before the result was known");
}
