/** Renews a lease for as long as a command holds it. */
import type { LeaseTerms } from "../shared/model/lease.js";
import type { Clock } from "../shared/ports/clock.js";

/**
 * Calls `renew` once in each period, until the result is disposed. A failed renewal is ignored, because a later
 * one may succeed. If the lease is lost, the command's next request that needs it fails.
 */
export function keepRenewing(
  clock: Clock,
  { renewalPeriodMs }: LeaseTerms,
  renew: () => Promise<unknown>,
): Disposable {
  const onPeriod = (): void => {
    timer = clock.after(renewalPeriodMs, onPeriod);
    renew().catch(() => undefined);
  };
  let timer = clock.after(renewalPeriodMs, onPeriod);
  return { [Symbol.dispose]: () => timer.cancel() };
}
