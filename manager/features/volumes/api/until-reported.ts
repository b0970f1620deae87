/** Waits until a node has reported what a request has changed, so that the client's next request finds it. */
import { SECOND_MS } from "../../../../shared/core/time.js";
import type { NodeDescription } from "../../../../shared/docker-api/node-spec.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import type { ApiContext } from "../../../api/api-context.js";
import type { StoreView } from "../../../store/core/view.js";
import { waitForState } from "../../../store/wait-for-state.js";

/** A node reports a change of its volumes at once, so this leaves time for an election. */
const TIMEOUT_MS = 30 * SECOND_MS;

/** The change has happened either way, so a timeout is no error. Agents of earlier releases are not waited for. */
export async function untilReported(
  { clock, host }: ApiContext,
  nodeId: NodeId,
  shows: (details: NonNullable<NodeDescription["VolumeDetails"]>) => boolean,
): Promise<void> {
  const isReported = (view: StoreView): boolean => {
    const details = view.node(nodeId)?.description?.VolumeDetails;
    return details === undefined || shows(details);
  };
  await waitForState(host.manager().store, isReported, {
    type: "node",
    clock,
    timeoutMs: TIMEOUT_MS,
  });
}
