/** The stops that operations have stored, and the nodes that have their holds. */
import type { NodeId } from "../../../shared/model/ids.js";
import type { VolumeOperation } from "../../../shared/records/volume-operation.js";
import { epochOf } from "../../store/core/epoch.js";
import type { StoreView } from "../../store/core/view.js";
import { allOperations, findVolume } from "./read-volumes.js";

type Stopping = VolumeOperation & Required<Pick<VolumeOperation, "stop">>;

/** A stop in a restored state has no effect, because its operation may have ended long ago. */
export function operationsWithStop(view: StoreView): readonly Stopping[] {
  const epoch = epochOf(view);
  return allOperations(view).filter(
    (operation): operation is Stopping => operation.stop !== undefined && operation.epoch === epoch,
  );
}

/** The ids of the holds that each node may keep. */
export function holdsByNode(view: StoreView): ReadonlyMap<NodeId, readonly string[]> {
  const holds = new Map<NodeId, string[]>();
  for (const { stop, volumes } of operationsWithStop(view)) {
    const copies = volumes.flatMap((key) => findVolume(view, key)?.copies ?? []);
    for (const nodeId of new Set(copies.map((copy) => copy.nodeId)))
      holds.set(nodeId, [...(holds.get(nodeId) ?? []), stop.holdId]);
  }
  return holds;
}
