/** Bounds the snapshots that precede releases. They are the only kept copies that Skep removes by itself. */
import type { Volume, VolumeCopy } from "../../../../../../shared/records/volume.js";
import {
  nodeOfCopy,
  operationOf,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { currentCopy } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../../store/core/view.js";

/** How many a volume keeps, by the room of their pool. Each holds on to all blocks that were overwritten since. */
const SNAPSHOTS_MAX = { enough: 3, low: 1, full: 0 };

/** @returns undefined if all snapshots stay */
export function withoutDisplacedSnapshots(view: StoreView, volume: Volume): Volume | undefined {
  // A revert may be returning to a snapshot, and without a current copy the snapshots may be all that is left.
  if (operationOf(view, volume.key) !== undefined || currentCopy(volume) === undefined)
    return undefined;
  const displaced = volume.copies
    .filter(({ role, snapshot }) => role === "kept" && snapshot !== undefined)
    .sort((a, b) => (b.snapshot?.sequence ?? 0) - (a.snapshot?.sequence ?? 0))
    .filter((copy, newer) => {
      const room = nodeOfCopy(view, copy)?.description?.Pool?.Room ?? "enough";
      return newer >= SNAPSHOTS_MAX[room];
    });
  if (displaced.length === 0) return undefined;
  const copies = volume.copies.map((copy) => (displaced.includes(copy) ? asDiscarded(copy) : copy));
  return { ...volume, copies };
}

/** A scratch copy that belongs to no operation is removed from its node. */
export function asDiscarded({ snapshot: _snapshot, ...copy }: VolumeCopy): VolumeCopy {
  return { ...copy, role: "scratch" };
}
