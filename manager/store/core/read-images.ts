/** Finds the cluster's own images, and their copies. */
import type { NodeId } from "../../../shared/model/ids.js";
import { nodeRole } from "../../../shared/model/node.js";
import type { StoredImage } from "../../../shared/model/stored-image.js";
import type { StoreView } from "./view.js";

export function imageNamed(view: StoreView, name: string): StoredImage | undefined {
  return view.images().find(({ names }) => names.includes(name));
}

/** Whether another manager has the image, is up, and stays a manager. */
export function hasOtherHolder(view: StoreView, { holders }: StoredImage, nodeId: NodeId): boolean {
  return holders.some((id) => {
    const other = view.node(id);
    if (id === nodeId || other?.manager === undefined) return false;
    return nodeRole(other) === "manager" && other.status.state !== "down";
  });
}
