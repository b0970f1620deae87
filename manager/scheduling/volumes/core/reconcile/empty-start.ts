/** Rule 3g, for steps 2 and 3 of `reconcileVolumes`: a removed host can join again before an empty start is recorded. */
import type { Report } from "../model/reports.js";
import { currentCopy, currentNode, hasBackups } from "../model/volume-state.js";
import { type Claim, IN_USE } from "./claims.js";
import type { Draft, DraftVolume } from "./draft.js";

/**
 * Whether a slot has started empty on the reported copy while the volume was lost, and the host with the current
 * copy has joined again since. The task may have written, so a return to the current copy is a user's choice.
 */
export function hasStartedEmptyOn(draft: Draft, volume: DraftVolume, report: Report): boolean {
  const current = currentCopy(volume);
  const node = currentNode(draft.view, volume);
  if (current === undefined || node === undefined) return false;
  if (current.doubt !== undefined || hasBackups(volume) || report.restoredMs > 0) return false;

  const placedMs = Math.max(current.origin.atMs, current.restoredMs ?? 0);
  const hasJoinedAgain = node.createdAtMs > placedMs;
  const isOwn = ({ slot }: Claim): boolean => draft.volumeOfSlot.get(slot) === volume;
  if (!hasJoinedAgain || draft.claims.onNode(node.id).some(isOwn)) return false;

  return draft.claims
    .onNode(report.node.id)
    .filter((claim) => isOwn(claim) && claim.slot === report.slot)
    .some(
      ({ task, usedMs }) =>
        task.createdAtMs > placedMs && (task.ranAtMs !== undefined || usedMs === IN_USE),
    );
}
