/** Step 3 of `reconcileVolumes`: decides whether a copy that no operation has made becomes the current one. */
import { onlyOne } from "../../../../../shared/core/choose.js";
import type { Node } from "../../../../../shared/model/node.js";
import type { VolumeCopy } from "../../../../../shared/records/volume.js";
import { type Report, reportOf } from "../model/reports.js";
import {
  currentCopy,
  currentNode,
  hasBackups,
  isSpare,
  withCurrent,
} from "../model/volume-state.js";
import { type Claim, IN_USE } from "./claims.js";
import type { Candidate, Draft, DraftVolume } from "./draft.js";
import { hasStartedEmptyOn } from "./empty-start.js";

export function chooseCurrentCopies(draft: Draft): void {
  for (const volume of draft.volumes()) {
    if (draft.isBusy(volume)) continue;
    const node = currentNode(draft.view, volume);
    if (node !== undefined) reviewCurrent(draft, volume, node);
    else if (volume.candidates.length > 0) chooseAmong(draft, volume, volume.candidates);
    else chooseLastSpare(draft, volume);
  }
}

/** The current copy is on this node. It stays current (rule 3a), with three exceptions. */
function reviewCurrent(draft: Draft, volume: DraftVolume, node: Node): void {
  const current = currentCopy(volume);
  const [firstCandidate] = volume.candidates;
  if (current === undefined || firstCandidate === undefined) return;

  // Rule 3b.
  const sinceMs = Math.max(currentSinceMs(current, node), current.chosenAtMs ?? 0);
  const newer = volume.candidates.filter(({ report }) => report.restoredMs > sinceMs);
  const restoredLast = onlyOne(latest(newer, ({ report }) => report.restoredMs));
  if (restoredLast !== undefined) {
    if (hasDiverged(draft, volume, node, restoredLast))
      volume.copies = withCurrent(volume.copies, undefined, restoredLast.report.node.updatedAtMs);
    else promote(draft, volume, restoredLast);
    return;
  }

  // Rule 3c. The current copy has a `doubt` if the state was restored, or if the copy is missing.
  const hasSlotStartedEmpty = volume.candidates.some(
    ({ report }) => report.restoredMs === 0 && volume.slots.includes(report.slot),
  );
  if (current.doubt !== undefined && hasSlotStartedEmpty)
    volume.copies = withCurrent(volume.copies, undefined, firstCandidate.copy.origin.atMs);

  // Rule 3g.
  const emptyStarts = volume.candidates.filter(({ report }) =>
    hasStartedEmptyOn(draft, volume, report),
  );
  if (emptyStarts.length > 0) chooseAmong(draft, volume, emptyStarts);
}

/** Rule 3c. A restored state has started a task on the current copy although the newer one existed, so both have writes. */
function hasDiverged(draft: Draft, volume: DraftVolume, node: Node, newer: Candidate): boolean {
  if (volume.epoch === 0) return false;
  return draft.claims
    .onNode(node.id)
    .filter(({ slot }) => draft.volumeOfSlot.get(slot) === volume)
    .some(({ task }) => task.ranAtMs !== undefined && task.createdAtMs > newer.report.restoredMs);
}

/** A candidate replaces the current copy only if its label `skep.restored` (`restoredMs`) is later than this time. */
function currentSinceMs(current: VolumeCopy, node: Node): number {
  const restoredMs = reportOf(node, current.name)?.restoredMs ?? 0;
  if (restoredMs > 0) return restoredMs;
  // The time at which a copy was found says nothing about its age.
  return current.origin.kind === "found" ? 0 : current.origin.atMs;
}

/** Rules 3d and 3e. */
function chooseAmong(draft: Draft, volume: DraftVolume, candidates: readonly Candidate[]): void {
  const lastUseMs = (candidate: Candidate): number =>
    ownClaims(draft, volume, candidate).reduce(
      (latestMs, { usedMs }) => Math.max(latestMs, usedMs),
      candidate.report.restoredMs,
    );
  const usedLast = latest(candidates, lastUseMs);
  // Of two copies that are in use, either may keep the record. Step 4 gives the other one a volume of its own.
  const chosen = usedLast.find((candidate) => lastUseMs(candidate) === IN_USE) ?? onlyOne(usedLast);
  if (chosen !== undefined) promote(draft, volume, chosen);
}

/** Rule 3f. It also ends a move by the client of an earlier release, which makes a copy and removes the original. */
function chooseLastSpare(draft: Draft, volume: DraftVolume): void {
  const { name, removedCopies } = volume;
  if (currentCopy(volume) !== undefined || !removedCopies.some((copy) => copy.name === name))
    return;
  const spare = onlyOne(volume.copies.filter((copy) => isSpare(volume, copy)));
  const report = spare && reportOf(draft.view.node(spare.nodeId), name);
  if (spare === undefined || report === undefined) return;

  // Such a move gives the copy the label `skep.slot` of its original, so the copy continues that lineage.
  const original = removedCopies.find(({ role }) => role === "current");
  if (original !== undefined && report.slot !== "") {
    spare.lineage = original.lineage;
    spare.origin = { kind: "move", atMs: spare.origin.atMs, from: original.hostname };
  }
  volume.copies = withCurrent(volume.copies, spare, replacementMs(report));
}

function promote(draft: Draft, volume: DraftVolume, chosen: Candidate): void {
  const { copy, report } = chosen;
  const isEmptyStart = report.restoredMs === 0 && ownClaims(draft, volume, chosen).length > 0;
  if (isEmptyStart && !hasBackups(volume)) releaseOtherSlots(draft, volume, report);

  // A copy from an archive file also outdates the older candidates, unless the slot of another volume has used them.
  const atMs = replacementMs(report);
  for (const other of volume.candidates) {
    const isUsedByOthers = draft.claims
      .onNode(other.copy.nodeId)
      .some(({ slot }) => draft.volumeOfSlot.get(slot) !== volume);
    if (other.report.restoredMs < report.restoredMs && !isUsedByOthers)
      other.copy.replacedAtMs = atMs;
  }
  volume.copies = withCurrent(volume.copies, copy, atMs);
}

/** Slots that shared a lost copy start empty each by itself, and perhaps on different nodes. */
function releaseOtherSlots(draft: Draft, volume: DraftVolume, chosen: Report): void {
  for (const slot of volume.slots)
    if (draft.claims.ofSlot(slot)?.report !== chosen) draft.volumeOfSlot.delete(slot);
}

/** The claims that the volume's own slots have on the candidate. */
function ownClaims(draft: Draft, volume: DraftVolume, { copy }: Candidate): Claim[] {
  return draft.claims
    .onNode(copy.nodeId)
    .filter(({ slot }) => draft.volumeOfSlot.get(slot) === volume);
}

function replacementMs({ node, restoredMs }: Report): number {
  return restoredMs > 0 ? restoredMs : node.updatedAtMs;
}

/** The candidates that share the latest time. */
function latest(
  candidates: readonly Candidate[],
  timeOf: (candidate: Candidate) => number,
): Candidate[] {
  const latestMs = Math.max(...candidates.map(timeOf));
  return candidates.filter((candidate) => timeOf(candidate) === latestMs);
}
