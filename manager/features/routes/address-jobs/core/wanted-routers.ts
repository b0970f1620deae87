/**
 * Damps flapping: a router leaves the wanted set at once, and enters it once it has stayed healthy.
 */
import { type BackOff, backOffMs } from "../../../../../shared/core/back-off.js";
import { MINUTE_MS, SECOND_MS } from "../../../../../shared/core/time.js";
import type { AddressJobFacts, PublicRouter } from "../../../../../shared/records/address-job.js";

export interface HealthyRouter {
  readonly router: PublicRouter;
  /** How long this leader has seen the router healthy. */
  readonly healthyForMs: number;
}

/**
 * How long a router must stay healthy before it is wanted. The delay grows with the number of its
 * recent removals. Within the first delay, a new leader gets the routers' reports.
 */
const RETURN_DELAY: BackOff = { firstMs: 10 * SECOND_MS, limitMs: 5 * MINUTE_MS };
const RECENT_MS = 30 * MINUTE_MS;
/** This limits the size of the record. */
const REMOVALS_KEPT = 200;

export function withWantedRouters(
  facts: AddressJobFacts,
  healthy: readonly HealthyRouter[],
  atMs: number,
): AddressJobFacts {
  const recent = facts.removals.filter((removal) => Math.abs(atMs - removal.atMs) < RECENT_MS);
  const wantedIds = new Set(facts.wanted.map(({ nodeId }) => nodeId));
  const stable = healthy.filter(({ healthyForMs, router: { nodeId } }) => {
    if (wantedIds.has(nodeId)) return true;
    const removals = recent.filter((removal) => removal.nodeId === nodeId).length;
    return healthyForMs >= backOffMs(RETURN_DELAY, Math.max(1, removals));
  });
  // A router that flaps is better than none.
  const wanted = (stable.length > 0 ? stable : healthy).map(({ router }) => router);
  const keptIds = new Set(wanted.map(({ nodeId }) => nodeId));
  const removed = [...wantedIds]
    .filter((id) => !keptIds.has(id))
    .map((nodeId) => ({ nodeId, atMs }));
  return { ...facts, wanted, removals: [...recent, ...removed].slice(-REMOVALS_KEPT) };
}
