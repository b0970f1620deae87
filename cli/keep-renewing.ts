/** Renews a lease for as long as a command holds it. */
import { inspect } from "node:util";

import type { LeaseTerms } from "../shared/model/lease.js";
import type { CommandContext } from "./context.js";
import { unless } from "./optional-answer.js";

/**
 * Calls `renew` once in each period, until the result is disposed. A failed request is ignored, because a later
 * one may succeed. If the lease is lost, the command's next request that needs it fails. Any other error is a
 * bug, which is printed.
 */
export function keepRenewing(
  { clock, interrupted, stderr }: Pick<CommandContext, "clock" | "interrupted" | "stderr">,
  { renewalPeriodMs }: LeaseTerms,
  renew: () => Promise<unknown>,
): Disposable {
  const onPeriod = (): void => {
    timer = clock.after(renewalPeriodMs, onPeriod);
    unless("failed", renew()).catch((error: unknown) => {
      if (!interrupted.aborted) stderr.write(`the lease was not renewed: ${inspect(error)}\n`);
    });
  };
  let timer = clock.after(renewalPeriodMs, onPeriod);
  return { [Symbol.dispose]: () => timer.cancel() };
}
