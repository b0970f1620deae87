/** The standby's side of the fence: it renews the leases of its primaries. */
import type { NodeId } from "../../../shared/model/ids.js";
import { holderOnStandby } from "../../../shared/model/standby/lease-holder.js";
import type { PoolAssignments } from "../../../shared/model/standby/replication.js";
import type { Clock } from "../../../shared/ports/clock.js";
import { authenticatedNode } from "../../../shared/rpc/caller.js";
import { RENEW_AT_STANDBY } from "../../../shared/rpc/leases-rpc.js";
import type { RpcServer } from "../../../shared/rpc/rpc-server.js";
import { LeaseGrantor } from "../../../shared/standby/lease-grantor.js";

export interface StandbyGrantorOptions {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  /** The assignments that are durable on this host. */
  readonly assignments: () => PoolAssignments | undefined;
}

export function standbyGrantor({
  assignments,
  clock,
  nodeId,
}: StandbyGrantorOptions): LeaseGrantor {
  return new LeaseGrantor({
    clock,
    holderOf: (leaseId) => holderOnStandby(assignments(), nodeId, leaseId),
  });
}

export function serveRenewals(server: Pick<RpcServer, "unary">, grantor: LeaseGrantor): void {
  server.unary(RENEW_AT_STANDBY, (request, caller) =>
    Promise.resolve(grantor.renew(authenticatedNode(caller).nodeId, request)),
  );
}
