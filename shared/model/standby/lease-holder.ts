/** Which leases a standby grants. */
import type { NodeId } from "../ids.js";
import type { PoolAssignments } from "./replication.js";

/** The primary whose lease the standby renews. Undefined if the assignments lack the lease, or have its revocation. */
export function holderOnStandby(
  assignments: PoolAssignments | undefined,
  standbyId: NodeId,
  leaseId: string,
): NodeId | undefined {
  return assignments?.replications.find(
    ({ receiverId, volumes }) =>
      receiverId === standbyId &&
      volumes.some((volume) => volume.leaseId === leaseId && volume.revokedBy === undefined),
  )?.primaryId;
}
