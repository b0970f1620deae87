/** Calls managers in turn, skipping unreachable ones. */
import { GrowingTimeout } from "../../shared/async/growing-timeout.js";
import {
  ClusterError,
  type ErrorCode,
  UnavailableError,
} from "../../shared/errors/cluster-error.js";
import type { Logger } from "../../shared/ports/logger.js";

/**
 * Errors that another manager may not return. All others are final. `unimplemented`: the manager
 * has an older release, or is joining itself and serves no calls yet; it may even be this host.
 */
const TRY_NEXT: readonly ErrorCode[] = ["unavailable", "no-leader", "unimplemented"];

/**
 * The timeout of this host's calls, per manager. It grows only when no manager has answered, so that a
 * lost one does not delay the calls to the others. A daemon that stops waits for its calls.
 */
export function managerCallTimeout(): GrowingTimeout {
  return new GrowingTimeout({ firstMs: 5_000, limitMs: 15_000 });
}

/**
 * Calls each address in turn until one answers. A refusal is rethrown at once.
 * @throws UnavailableError without any address; with the message of each manager where none
 *   answered. UnimplementedError where no manager knows the call.
 */
export async function firstReachable<Answer>(
  addresses: readonly string[],
  logger: Logger,
  call: (address: string) => Promise<Answer>,
): Promise<Answer> {
  const unreachable: ClusterError[] = [];
  for (const address of addresses) {
    try {
      return await call(address);
    } catch (error) {
      if (!(error instanceof ClusterError) || !TRY_NEXT.includes(error.code)) throw error;
      logger.warn({ address, reason: error.message }, "manager unavailable");
      unreachable.push(error);
    }
  }
  const [only = new UnavailableError("no manager address is known"), ...more] = unreachable;
  const isUnknownCall = unreachable.every(({ code }) => code === "unimplemented");
  if (more.length === 0 || isUnknownCall) throw only;
  const messages = unreachable.map(({ message }) => message);
  throw new UnavailableError(messages.join("; "), { cause: new AggregateError(unreachable) });
}
