/** Step 4 of `reconcileVolumes`: a slot gets the volume that its task has mounted, unless it is tied to another one. */
import type { VolumeCopy } from "../../../../../shared/records/volume.js";
import { isNumbered } from "../model/mounts.js";
import { currentCopy, hasContent, isSpare, withCurrent } from "../model/volume-state.js";
import { type Claim, IN_USE } from "./claims.js";
import type { Draft, DraftVolume } from "./draft.js";

export function assignSlots(draft: Draft): void {
  const before = draft.volumes().length;
  for (const claim of draft.claims.all()) assignSlot(draft, claim);
  // Rule 4d may have taken the last copy of a volume, for which an earlier slot has kept that volume.
  if (draft.volumes().length > before) assignSlots(draft);
}

function assignSlot(draft: Draft, claim: Claim): void {
  const { report, slot, usedMs } = claim;
  const volume = draft.volumeOnNode.get(report.node.id);
  const copy = volume?.copies.find(
    ({ name, nodeId }) => name === report.name && nodeId === report.node.id,
  );
  if (volume === undefined || copy === undefined) return;

  // Rule 4a. The task has mounted an earlier copy on that node.
  if (copy.origin.operationId !== undefined && usedMs < copy.origin.atMs) return;

  // Rule 4b.
  const isFreeSpare = isSpare(volume, copy) && !draft.isBusy(volume);
  const hasOtherVolume = (draft.volumeOfSlot.get(slot) ?? volume) !== volume;
  if (isFreeSpare && usedMs === IN_USE && currentCopy(volume) === undefined && !hasOtherVolume) {
    volume.copies = withCurrent(volume.copies, copy, report.node.updatedAtMs);
    draft.volumeOfSlot.set(slot, volume);
    return;
  }

  // Rule 4c.
  if (keepsItsVolume(draft, slot)) return;

  // Rule 4d.
  if (isFreeSpare) {
    splitOff(draft, volume, copy, slot);
    return;
  }

  // Rule 4e. A numbered slot also follows a copy that was replaced since, to the volume's current copy.
  if (copy.role === "current" || (isNumbered(slot) && !isSpare(volume, copy)))
    draft.volumeOfSlot.set(slot, volume);
}

/** The slot of a global service cannot leave its node, so it always takes the volume that is there. */
function keepsItsVolume(draft: Draft, slot: string): boolean {
  const volume = draft.volumeOfSlot.get(slot);
  return (
    volume !== undefined && isNumbered(slot) && draft.isTied(slot) && hasContent(draft.view, volume)
  );
}

function splitOff(draft: Draft, from: DraftVolume, copy: VolumeCopy, slot: string): void {
  const volume = draft.createVolume(slot);
  volume.copies = [{ ...copy, role: "current" }];
  from.copies = from.copies.filter((other) => other !== copy);
  draft.volumeOnNode.set(copy.nodeId, volume);
  draft.volumeOfSlot.set(slot, volume);
}
