/** Which leases the leader grants. */
import type { LeaseHolder } from "../../../../../shared/model/standby/lease-holder.js";
import {
  allSets,
  revokingOperation,
} from "../../../../scheduling/volumes/core/lookup/standby-sets.js";
import type { StoreView } from "../../../../store/core/view.js";

/** The node with the copy for which the lease was made. Undefined if no record has the lease. */
export function holderOnLeader(view: StoreView, leaseId: string): LeaseHolder | undefined {
  const volume = allSets(view)
    .flat()
    .find(({ standby }) => standby.node?.leaseId === leaseId);
  if (volume === undefined) return undefined;
  const copyId = volume.standby.node?.copyId;
  const copy = volume.copies.find(({ id, role }) => id === copyId && role === "current");
  return copy && { nodeId: copy.nodeId, revokedBy: revokingOperation(view, volume) };
}
