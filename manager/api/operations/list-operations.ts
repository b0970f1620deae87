/** The operations of all kinds as the API shows them. */
import type { ClientRole } from "../../../shared/docker-api/client-certificate.js";
import type { Operation } from "../../../shared/docker-api/operation.js";
import { AmbiguousError, NotFoundError } from "../../../shared/errors/cluster-error.js";
import { findOperation } from "../../leader/operations/core/read-operations.js";
import type { StoreView } from "../../store/core/view.js";
import { listRecords } from "../../store/records/core/read-records.js";
import type { FeatureRules } from "../feature-rules.js";

/** A kind that no feature declares needs an administrator. */
export function roleToCancel({ Kind }: Operation, features: readonly FeatureRules[]): ClientRole {
  const roles = features.map(({ operationKinds }) => operationKinds?.[Kind]);
  return roles.find((role) => role !== undefined) ?? "admin";
}

/** The newest operation is first. */
export function listOperations(view: StoreView, features: readonly FeatureRules[]): Operation[] {
  return [
    ...listRecords(view, "operation").map((record) => record.facts.operation),
    ...features.flatMap(({ ownOperations }) => ownOperations?.list(view) ?? []),
  ].sort((a, b) => Date.parse(b.StartedAt) - Date.parse(a.StartedAt));
}

/**
 * @param reference an id, a subject, or the beginning of an id
 * @throws NotFoundError, AmbiguousError
 */
export function resolveOperation(
  view: StoreView,
  reference: string,
  features: readonly FeatureRules[],
): Operation {
  // A client that follows an operation asks by its id after every commit, which must not cost a listing.
  const stored = findOperation(view, reference);
  if (stored !== undefined) return stored.operation;
  for (const { ownOperations } of features) {
    const running = ownOperations?.findRunning(view, reference);
    if (running !== undefined) return running;
  }

  const all = listOperations(view, features);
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
