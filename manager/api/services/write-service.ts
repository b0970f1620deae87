/** Stores a user's change of a service, and collects the warnings about it. */
import { serviceName } from "../../../shared/model/service.js";
import { chainWarningsOfService } from "../../features/routes/chain-warnings.js";
import type { Change } from "../../store/core/change.js";
import type { StoreView } from "../../store/core/view.js";
import type { Transaction } from "../../store/store-access.js";
import { findService } from "../lookup/core/find-object.js";
import { scaleWarnings } from "./core/checks/check-autoscaling.js";
import { changedService } from "./core/service-changes.js";
import { affectsLookups, contestedLookups } from "./core/warnings/name-lookups.js";
import { nameWarnings } from "./core/warnings/name-warnings.js";
import { serviceWarnings } from "./core/warnings/service-warnings.js";
import { lostParts, lostRouteAdvice } from "./lost-parts.js";

/** @returns the warnings; null for none, as in Docker */
export function applyRequest(tx: Transaction, request: ServiceRequest): string[] | null {
  const { changeOf, credentialChanges, replacesSpec } = request;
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
  const warnings = [
    ...serviceWarnings(tx.view, id, before),
    ...scaleWarnings(after, before, request),
    ...(checksNames ? nameWarnings(tx.view, [serviceName(after.frame)], lookups) : []),
    ...chainWarningsOfService(tx.view, after),
  ];
  if (replacesSpec && before)
    warnings.push(...lostParts(tx.view, before, after), ...lostRouteAdvice(before, after));
  return warnings.length === 0 ? null : warnings;
}

export interface ServiceRequest {
  /** @throws ClusterError the change conflicts with the current state. */
  readonly changeOf: (view: StoreView, atMs: number) => Change;
  /**
   * Changes of the service's registry credential, from the view before the change above.
   * @throws FailedPreconditionError
   */
  readonly credentialChanges: (view: StoreView) => readonly Change[];
  /** The client has written the spec anew, as `stack deploy` does, and has not edited the stored one. */
  readonly replacesSpec?: boolean;
  /** The number of replicas that the client has chosen, or has read. */
  readonly askedReplicas?: number | undefined;
}
