/** The port through which operations reach the volumes of nodes. */
import { UnavailableError } from "../../../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../../../shared/model/ids.js";
import type { NodeOrder } from "../../../../../shared/model/node-order.js";
import type { NodeMoments } from "../../../../../shared/model/standby/moment.js";
import type { CopyProgress } from "../../../../../shared/model/volumes/volume-orders.js";

export interface OrderContext {
  /** Aborting ends the order's processes on all nodes. */
  readonly signal: AbortSignal;
  /** A copy calls it at least once, at its end. */
  readonly onProgress?: (progress: CopyProgress) => void;
  /** `round` and `take-over` call it with their one moment, and `moments` with all that the node has. */
  readonly onMoments?: (answer: NodeMoments) => void;
}

export interface NodeVolumes {
  /**
   * The node's description shows the result a moment later.
   * @throws UnavailableError the result is unknown; another ClusterError: the node has refused, or failed
   */
  carryOut(nodeId: NodeId, order: NodeOrder, context: OrderContext): Promise<void>;
}

/**
 * Asks a node for the newest moments that it has received, with their exact age, and for its first transfers.
 * Only a node that reports `Description.Pool` can answer. The signal must limit the time.
 * @throws as `NodeVolumes.carryOut`
 */
export async function readMoments(
  nodes: NodeVolumes,
  nodeId: NodeId,
  signal: AbortSignal,
): Promise<NodeMoments> {
  let answer: NodeMoments | undefined;
  const onMoments = (moments: NodeMoments): void => void (answer = moments);
  await nodes.carryOut(nodeId, { kind: "moments" }, { signal, onMoments });
  if (answer === undefined)
    throw new UnavailableError(`node ${nodeId} did not report its snapshots`);
  return answer;
}
