/** Decides which files of images a host keeps when it stops being a manager. */
import type { NodeId } from "../../../../shared/model/ids.js";
import { nodeRole } from "../../../../shared/model/node.js";
import { hasOtherHolder } from "../../../store/core/read-images.js";
import type { StoreView } from "../../../store/core/view.js";

/**
 * The list of holders counts only in a state that has the host's own demotion. Any other state is outdated:
 * the other holders may be lost, and the cluster may have been restored without them.
 * @param view the host's last state as a manager, if it can read one
 * @param digests the blobs on its disk
 */
export function blobsToKeep(
  view: StoreView | undefined,
  nodeId: NodeId,
  digests: readonly string[],
): readonly string[] {
  const node = view?.node(nodeId);
  if (view === undefined || node === undefined) return digests;
  if (nodeRole(node) === "manager") return digests;
  const endangered = view.images().filter((image) => !hasOtherHolder(view, image, nodeId));
  const needed = new Set(endangered.flatMap(({ blobs }) => blobs.map(({ digest }) => digest)));
  return digests.filter((digest) => needed.has(digest));
}
