/** The leader's side of the fence: it renews the leases of primaries that cannot reach their standby. */
import type { NodeId } from "../../../../shared/model/ids.js";
import {
  NO_GRANTS,
  type RenewRequest,
  type RenewResponse,
} from "../../../../shared/model/standby/renewal.js";
import type { Clock } from "../../../../shared/ports/clock.js";
import { authenticatedNode } from "../../../../shared/rpc/caller.js";
import { RENEW_AT_LEADER } from "../../../../shared/rpc/leases-rpc.js";
import type { RpcServer } from "../../../../shared/rpc/rpc-server.js";
import { LeaseGrantor } from "../../../../shared/standby/lease-grantor.js";
import type { StoreReader } from "../../../store/store-access.js";
import { holderOnLeader } from "./core/lease-holder.js";

export interface LeaderGrantorOptions {
  readonly store: Pick<StoreReader, "committed">;
  readonly clock: Clock;
  /** Whether this manager leads now. */
  readonly leads: () => boolean;
  /** A linearizable read. */
  readonly catchUp: () => Promise<void>;
}

/** The grantor of one term. */
export function grantorOfTerm({
  clock,
  store,
}: Pick<LeaderGrantorOptions, "clock" | "store">): LeaseGrantor {
  return new LeaseGrantor({
    clock,
    holderOf: (leaseId) => holderOnLeader(store.committed, leaseId),
  });
}

export class LeaderGrantor {
  readonly #options: LeaderGrantorOptions;
  #grantor: LeaseGrantor;

  constructor(options: LeaderGrantorOptions) {
    this.#options = options;
    this.#grantor = grantorOfTerm(options);
  }

  /** The new grantor assumes that every lease was granted just now, which covers all earlier leaders. */
  startTerm(): LeaseGrantor {
    this.#grantor = grantorOfTerm(this.#options);
    return this.#grantor;
  }

  serveOn(server: Pick<RpcServer, "unary">): void {
    server.unary(RENEW_AT_LEADER, (request, caller) =>
      this.renew(authenticatedNode(caller).nodeId, request),
    );
  }

  /** The read proves that any later leader was elected after the primary had asked. @throws NoLeaderError */
  async renew(nodeId: NodeId, request: RenewRequest): Promise<RenewResponse> {
    const { catchUp, leads } = this.#options;
    await catchUp();
    // A deposed leader completes the read as a follower, and its successor would not know of the grant.
    return leads() ? this.#grantor.renew(nodeId, request) : NO_GRANTS;
  }
}
