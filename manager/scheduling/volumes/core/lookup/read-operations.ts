/** Reads the stops of running operations. */
import type { Stop, VolumeOperation } from "../../../../../shared/records/volume-operation.js";
import { epochOf } from "../../../../store/core/epoch.js";
import type { StoreView } from "../../../../store/core/view.js";
import { stopOf } from "../model/operation-kinds.js";
import { allOperations } from "./read-volumes.js";

interface Stopping {
  readonly operation: VolumeOperation;
  readonly stop: Stop;
}

/** A stop in a restored state has no effect, because its operation may have ended long ago. */
export function operationsWithStop(view: StoreView): readonly Stopping[] {
  const epoch = epochOf(view);
  const stopping: Stopping[] = [];
  for (const operation of allOperations(view)) {
    const stop = stopOf(operation);
    if (stop !== undefined && operation.epoch === epoch) stopping.push({ operation, stop });
  }
  return stopping;
}
