/** Stores a user's change of a service, and collects the warnings about it. */
import { serviceName } from "../../../shared/model/service.js";
import type { Change } from "../../store/core/change.js";
import type { StoreView } from "../../store/core/view.js";
import type { Transaction } from "../../store/store-access.js";
import type { AnsweredRequest } from "../core/service-rules.js";
import type { FeatureRules } from "../feature-rules.js";
import { findService } from "../lookup/core/find-object.js";
import { changedService } from "./core/service-changes.js";
import { affectsLookups, contestedLookups } from "./core/warnings/name-lookups.js";
import { nameWarnings } from "./core/warnings/name-warnings.js";
import { serviceWarnings } from "./core/warnings/service-warnings.js";
import { lostParts, lostRouteAdvice } from "./lost-parts.js";

/** @returns the warnings; null for none, as in Docker */
export function applyRequest(
  tx: Transaction,
  request: ServiceRequest,
  features: readonly FeatureRules[],
): string[] | null {
  const { changeOf, credentialChanges, ...asked } = request;
  const ofCredential = credentialChanges(tx.view);
  const change = changeOf(tx.view, tx.atMs);
  const id = changedService(change);
  const before = tx.view.service(id);
  const checksNames = affectsLookups(tx.view, change);
  const lookups =
    checksNames && before ? contestedLookups(tx.view, [serviceName(before.frame)]) : [];
  tx.apply(change);
  for (const credentialChange of ofCredential) tx.apply(credentialChange);
  const after = findService(tx.view, id);
  const answered = { ...asked, after, before, isPlan: false };
  const warnings = [
    ...serviceWarnings(tx.view, id, before, features),
    ...features.flatMap((feature) => feature.requestWarnings?.(tx.view, answered) ?? []),
    ...(checksNames ? nameWarnings(tx.view, [serviceName(after.frame)], lookups) : []),
  ];
  if (asked.replacesSpec && before)
    warnings.push(...lostParts(tx.view, before, after), ...lostRouteAdvice(before, after));
  return warnings.length === 0 ? null : warnings;
}

export interface ServiceRequest extends Pick<AnsweredRequest, "askedReplicas" | "replacesSpec"> {
  /** @throws ClusterError the change conflicts with the current state. */
  readonly changeOf: (view: StoreView, atMs: number) => Change;
  /**
   * Changes of the service's registry credential, from the view before the change above.
   * @throws FailedPreconditionError
   */
  readonly credentialChanges: (view: StoreView) => readonly Change[];
}
