/** Which leases a standby grants. */
import type { NodeId } from "../ids.js";
import type { PoolAssignments } from "./replication.js";

export interface LeaseHolder {
  readonly nodeId: NodeId;
  /** The id of the operation for which the node may not renew its lease. */
  readonly revokedBy?: string | undefined;
}

/** The primary of a lease. Undefined if the standby's assignments lack the lease. */
export function holderOnStandby(
  assignments: PoolAssignments | undefined,
  standbyId: NodeId,
  leaseId: string,
): LeaseHolder | undefined {
  for (const { primaryId, receiverId, volumes } of assignments?.replications ?? []) {
    const volume = volumes.find((one) => one.leaseId === leaseId);
    if (receiverId === standbyId && volume !== undefined)
      return { nodeId: primaryId, revokedBy: volume.revokedBy };
  }
  return undefined;
}
