/** The port through which operations reach the volumes of nodes. */
import type { NodeId } from "../../../../../shared/model/ids.js";
import type { CopyProgress, NodeOrder } from "../../../../../shared/model/volumes/volume-orders.js";

export interface OrderContext {
  /** Aborting ends the order's processes on all nodes. */
  readonly signal: AbortSignal;
  /** A copy calls it at least once, at its end. */
  readonly onProgress?: (progress: CopyProgress) => void;
}

export interface NodeVolumes {
  /**
   * The node's description shows the result a moment later.
   * @throws UnavailableError the result is unknown; another ClusterError: the node has refused, or failed
   */
  carryOut(nodeId: NodeId, order: NodeOrder, context: OrderContext): Promise<void>;
}
