/** Which leases the leader grants. */
import type { NodeId } from "../../../../../shared/model/ids.js";
import {
  allSets,
  revokingOperation,
} from "../../../../scheduling/volumes/core/lookup/standby-sets.js";
import type { StoreView } from "../../../../store/core/view.js";

/** The node with the copy for which the lease was made. Undefined if no record has the lease, or an operation has revoked it. */
export function holderOnLeader(view: StoreView, leaseId: string): NodeId | undefined {
  const volume = allSets(view)
    .flat()
    .find(({ standby }) => standby.node?.leaseId === leaseId);
  if (volume === undefined || revokingOperation(view, volume) !== undefined) return undefined;
  const copyId = volume.standby.node?.copyId;
  return volume.copies.find(({ id, role }) => id === copyId && role === "current")?.nodeId;
}
