/** Step 1 of `reconcileVolumes`: each recorded copy follows what its node reports. */
import { nodeHostname } from "../../../../../shared/model/node.js";
import type { Volume, VolumeCopy } from "../../../../../shared/records/volume.js";
import { keptName } from "../model/copy-names.js";
import { userOfSlot } from "../model/mounts.js";
import { isProvisional, type Report } from "../model/reports.js";
import { asReplaced, currentCopy, nodesWithMoment } from "../model/volume-state.js";
import type { Draft, DraftVolume } from "./draft.js";
import { matchReports } from "./match-reports.js";

/** @returns the reports of the copies that no record has */
export function followCopies(draft: Draft): readonly Report[] {
  const recorded = draft.volumes().flatMap((volume) => volume.copies);
  const { newCopies, reportOfCopy } = matchReports(draft.view, recorded, draft.input.reports);
  for (const volume of draft.volumes()) {
    const copies: VolumeCopy[] = [];
    for (const copy of volume.copies) {
      const report = reportOfCopy.get(copy);
      const followed =
        report === undefined
          ? followUnreported(draft, volume, copy)
          : followReported(draft, volume, copy, report);
      if (followed !== undefined) copies.push(followed);
    }
    volume.copies = copies;
  }
  return newCopies;
}

function followReported(
  draft: Draft,
  volume: DraftVolume,
  recorded: VolumeCopy,
  report: Report,
): VolumeCopy {
  // Rule 1a.
  const copy = asReported(volume, recorded, report);
  const hasName = copy.name === volume.name;
  if (hasName) draft.volumeOnNode.set(copy.nodeId, volume);
  if (isInOperation(draft, volume, recorded) || copy.renameTo !== undefined) return copy;

  // Rule 1b. Such renames are the work of an operation that a restored state does not know.
  if (copy.role === "current" && !hasName) return asReplaced(copy, report.node.updatedAtMs);
  const hasChanged = recorded.name !== copy.name || recorded.restoredMs !== copy.restoredMs;
  if (copy.role === "kept" && hasName && hasChanged) volume.candidates.push({ copy, report });
  return copy;
}

/** @returns undefined if the copy leaves the record */
function followUnreported(
  draft: Draft,
  volume: DraftVolume,
  copy: VolumeCopy,
): VolumeCopy | undefined {
  const { view, volumeOnNode } = draft;
  // Rule 1c.
  const hasListOfVolumes = view.node(copy.nodeId)?.description?.Volumes !== undefined;
  if (!hasListOfVolumes || staysForOperation(draft, volume, copy)) return copy;

  if (copy.name === volume.name && !volumeOnNode.has(copy.nodeId))
    volumeOnNode.set(copy.nodeId, volume);

  // Rule 1d.
  const mayHaveMoved = copy.doubt !== undefined || copy.renameTo !== undefined;
  const isNeeded = volume.slots.some((slot) => userOfSlot(view, slot) !== undefined);
  if (copy.role === "current" && mayHaveMoved && isNeeded) return { ...copy, doubt: "missing" };
  // The engine or its disk may have lost the copy. Only `skep volume rm` gives up its standby too.
  const isSent =
    volume.standby?.node?.copyId === copy.id || nodesWithMoment(view, volume, copy).length > 0;
  if (copy.role === "current" && isSent) return { ...copy, doubt: "missing" };

  // Rule 1e.
  volume.removedCopies.push(copy);
  return undefined;
}

/** An operation enters a copy in the record before it creates it, and may return to a kept copy. A backup uses no kept copy. */
function staysForOperation(draft: Draft, volume: Volume, copy: VolumeCopy): boolean {
  if (copy.role !== "kept" || !draft.input.backingUpKeys.has(volume.key))
    return isInOperation(draft, volume, copy);
  // Rule 3f must see this removal, and applies only when the backup has ended.
  return copy.name === volume.name && currentCopy(volume) === undefined;
}

function isInOperation(draft: Draft, volume: Volume, copy: VolumeCopy): boolean {
  if (draft.isBusy(volume)) return true;
  if (copy.role !== "scratch") return false;
  return copy.snapshot !== undefined || draft.input.verifyingKeys.has(volume.key);
}

/** A pending rename ends when the node reports the new name. */
function asReported(volume: Volume, copy: VolumeCopy, report: Report): VolumeCopy {
  const { name, node, restoredMs } = report;
  const { doubt, renameTo, ...unchanged } = copy;
  // A copy has a provisional id while its agent is too old to report ids. A real id replaces a provisional one, and
  // never the reverse. The name of a kept copy contains its id.
  const id = isProvisional(report.id) && !isProvisional(copy.id) ? copy.id : report.id;
  const isBeingSetAside = renameTo === keptName(volume.name, copy.id);
  const wantedName = isBeingSetAside ? keptName(volume.name, id) : renameTo;
  return {
    ...unchanged,
    id,
    ...(restoredMs > 0 && { restoredMs }),
    name,
    nodeId: node.id,
    hostname: nodeHostname(node),
    ...(wantedName !== undefined && wantedName !== name && { renameTo: wantedName }),
    // A reported copy is no longer missing, but the record may still be older than the disks.
    ...(doubt !== undefined && copy.role === "current" && { doubt: "earlier-epoch" as const }),
  };
}
