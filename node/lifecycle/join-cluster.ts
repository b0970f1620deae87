/** Obtains this host's identity from the first manager that responds. */
import { createCertificateRequest } from "../../manager/certificates/ca/authority.js";
import type { GrowingTimeout } from "../../shared/async/growing-timeout.js";
import type { SwarmJoinRequest } from "../../shared/docker-api/swarm-spec.js";
import { InvalidArgumentError, UnavailableError } from "../../shared/errors/cluster-error.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import { joinCluster, type NodeIdentity } from "../identity/identity.js";
import { firstReachable } from "../manager-calls/first-reachable.js";
import { isManagerBusy, repeatWhileBusy } from "../manager-calls/repeat-while-busy.js";

/** Each manager gets two calls, one of which issues a certificate. */
const CALLS_PER_JOIN = 2;

const SPARE_NODE_ADVICE =
  "join again when the managers answer. If they then list a node without a hostname, remove it with `skep node rm NODE`";

/**
 * Tries for a minute while the managers are busy or have no leader.
 * @param managers `host:port` of the managers to try, in this order.
 * @throws InvalidArgumentError without a manager or with a malformed token; PermissionDeniedError,
 *   RemoteError, UnavailableError.
 */
export async function joinThroughAny(
  managers: readonly string[],
  request: Pick<SwarmJoinRequest, "Availability" | "JoinToken">,
  host: {
    readonly dataDir: string;
    /** Nodes that this host replaces, by id or hostname. */
    readonly replaces: readonly string[];
    /** Grows if no manager answers in time. */
    readonly callTimeout: GrowingTimeout;
    readonly clock: Clock;
    readonly logger: Logger;
    readonly random: Random;
  },
): Promise<NodeIdentity> {
  if (managers.length === 0) {
    throw new InvalidArgumentError("at least one manager's address is needed to join");
  }
  const { callTimeout, clock, logger } = host;
  // A manager may create the node although its answer is lost, so all attempts share one request.
  const certificateRequest = await createCertificateRequest();
  const askEachManager = async (): Promise<NodeIdentity> => {
    const startedMs = clock.nowMs();
    try {
      return await firstReachable(managers, logger, (address) =>
        joinCluster({
          ...host,
          address,
          certificateRequest,
          token: request.JoinToken ?? "",
          availability: request.Availability ?? "active",
          callTimeoutMs: callTimeout.ms,
          signal: AbortSignal.timeout(CALLS_PER_JOIN * callTimeout.ms),
        }),
      );
    } catch (error) {
      callTimeout.failed(clock.nowMs() - startedMs);
      throw error;
    }
  };
  try {
    return await repeatWhileBusy(askEachManager, host);
  } catch (cause) {
    if (!(cause instanceof Error) || !isManagerBusy(cause)) throw cause;
    throw new UnavailableError(`${cause.message}; ${SPARE_NODE_ADVICE}`, { cause });
  }
}
