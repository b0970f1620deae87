/** The operations of all kinds as the API shows them. Operations on volumes have records of their own. */
import type { ClientRole } from "../../../../shared/docker-api/client-certificate.js";
import type { Operation } from "../../../../shared/docker-api/operation.js";
import { AmbiguousError, NotFoundError } from "../../../../shared/errors/cluster-error.js";
import { asOperation } from "../../../../shared/model/volumes/volume-operation-view.js";
import { showEnded, showRunning } from "../../../features/volumes/api/core/show-operations.js";
import { findOperation } from "../../../leader/operations/core/read-operations.js";
import { endedOperations } from "../../../scheduling/volumes/core/lookup/read-operations.js";
import { allOperations } from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { StoreView } from "../../../store/core/view.js";
import { findRecord, listRecords } from "../../../store/records/core/read-records.js";

const OPERATOR_KINDS: readonly string[] = ["deploy", "rollback", "watch"];

export function roleToCancel({ Kind }: Operation): ClientRole {
  return OPERATOR_KINDS.includes(Kind) ? "operator" : "admin";
}

/** The newest operation is first. */
export function listOperations(view: StoreView): Operation[] {
  return [
    ...listRecords(view, "operation").map((record) => record.facts.operation),
    ...allOperations(view).map((running) => asOperation(showRunning(running), running.volumes)),
    ...endedOperations(view).map((ended) => asOperation(showEnded(ended), ended.volumes)),
  ].sort((a, b) => Date.parse(b.StartedAt) - Date.parse(a.StartedAt));
}

/**
 * @param reference an id, a subject, or the beginning of an id
 * @throws NotFoundError, AmbiguousError
 */
export function resolveOperation(view: StoreView, reference: string): Operation {
  // A client that follows an operation asks by its id after every commit, which must not cost a listing.
  const stored = findOperation(view, reference);
  if (stored !== undefined) return stored.operation;
  const onVolumes = findRecord(view, "volume-operation", reference)?.facts;
  if (onVolumes !== undefined) return asOperation(showRunning(onVolumes), onVolumes.volumes);

  const all = listOperations(view);
  // The watch of the former release may still run beside a deployment, which is newer.
  const ofSubject = all.filter(({ Subject }) => Subject === reference);
  const newest = ofSubject.find(({ State }) => State === "running") ?? ofSubject[0];
  if (newest !== undefined) return newest;
  const matches = all.filter(({ ID }) => ID.startsWith(reference));
  if (matches.length > 1) throw new AmbiguousError("operation", reference, matches.length);
  if (matches[0] === undefined)
    throw new NotFoundError(
      "operation",
      reference,
      "To list the operations, run `skep operation ls --all`.",
    );
  return matches[0];
}
