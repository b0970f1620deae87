/**
 * Step 2 of `reconcileVolumes`: each copy that no record has is added to a volume. It is added as a kept copy, and
 * step 3 decides whether it becomes the current one.
 */
import { onlyOne, preferring } from "../../../../../shared/core/choose.js";
import { nodeHostname } from "../../../../../shared/model/node.js";
import { hasOneCopy } from "../../../../../shared/model/volumes/local-volumes.js";
import type { Volume, VolumeCopy } from "../../../../../shared/records/volume.js";
import { scratchName } from "../model/copy-names.js";
import { isNumbered, userOfSlot } from "../model/mounts.js";
import { copyOfReport, type Report } from "../model/reports.js";
import { declaredPolicy } from "../model/volume-policy.js";
import { currentCopy, currentNode, hasBackups, isSpare } from "../model/volume-state.js";
import type { Claim } from "./claims.js";
import type { Draft, DraftVolume } from "./draft.js";
import { hasStartedEmptyOn } from "./empty-start.js";

/** `db.1`, or `agent.NODE_ID`. Users can set the label `skep.slot` to anything. */
const SLOT_NAME = /^[\w.-]+\.\w+$/;

export function assignCopies(draft: Draft, newCopies: readonly Report[]): void {
  for (const report of inOrderOfAssignment(draft, newCopies)) assignBySlot(draft, report);
  const withoutSlot = newCopies.filter((report) => slotsOfCopy(draft, report).length === 0);
  if (withoutSlot.length > 0) assignWithoutSlot(draft, withoutSlot);
}

/** The first copy gets the plain name as its key, and with it the backups that the repository has under that name. */
function inOrderOfAssignment(draft: Draft, reports: readonly Report[]): Report[] {
  const claimsOn = (report: Report): Claim[] => draft.claims.onNode(report.node.id);
  const hasPolicy = (report: Report): boolean =>
    claimsOn(report).some(({ user }) => declaredPolicy(user.service, draft.input.name));
  const isClaimed = (report: Report): boolean => claimsOn(report).length > 0;
  const isOfFirstSlot = (report: Report): boolean => report.slot.endsWith(".1");
  return reports.toSorted(preferring(hasPolicy, isClaimed, isOfFirstSlot));
}

/** The slots whose tasks have mounted the copy, and then the slot in its label. */
function slotsOfCopy(draft: Draft, report: Report): string[] {
  const slots = claimingSlots(draft, report);
  if (SLOT_NAME.test(report.slot)) slots.push(report.slot);
  return slots;
}

function claimingSlots({ claims, input }: Draft, report: Report): string[] {
  if (report.name !== input.name) return [];
  return claims
    .onNode(report.node.id)
    .map(({ slot }) => slot)
    .sort();
}

/** It does nothing for a copy without a slot. */
function assignBySlot(draft: Draft, report: Report): void {
  const [firstSlot] = slotsOfCopy(draft, report);
  if (firstSlot === undefined) return;
  const ofTiedSlot = volumeOfTiedSlot(draft, report); // Rule 2a.
  const volume =
    ofTiedSlot ??
    draft.volumeOnNode.get(report.node.id) ?? // Rule 2b.
    unusedOrNewVolume(draft, firstSlot); // Rule 2c.
  // Where a tied slot has other copies, this one may not become current. Step 4 then decides on the other slots.
  if (ofTiedSlot === undefined || volume.copies.length === 0) enterSlots(draft, volume, report);
  addCandidate(draft, volume, report);
}

function volumeOfTiedSlot(draft: Draft, report: Report): DraftVolume | undefined {
  const slots = slotsOfCopy(draft, report);
  // The tasks of a restored state may be outdated, so the label comes first if a stored record has its slot.
  if (draft.volumeOfSlot.get(report.slot)?.slots.includes(report.slot)) slots.unshift(report.slot);
  const tiedSlot = slots.find((slot) => draft.isTied(slot));
  return tiedSlot === undefined ? undefined : draft.volumeOfSlot.get(tiedSlot);
}

/** The record with the plain key can exist before any slot has used it, for a policy or for backups. */
function unusedOrNewVolume(draft: Draft, slot: string): DraftVolume {
  const plain = draft.volumeOfKey(draft.input.name);
  if (plain?.slots.length === 0 && draft.isLost(plain)) return plain;
  return draft.createVolume(slot);
}

/** Gives the volume to those slots of the copy that have none yet. */
function enterSlots(draft: Draft, volume: DraftVolume, report: Report): void {
  const slots = claimingSlots(draft, report);
  // The label does not count if its slot has gone on to use another copy.
  const isLabelValid = SLOT_NAME.test(report.slot) && !draft.claims.ofSlot(report.slot);
  if (isLabelValid) slots.push(report.slot);
  for (const slot of slots) if (!draft.volumeOfSlot.has(slot)) draft.volumeOfSlot.set(slot, volume);
}

/**
 * These copies were made by hand, or restored from an archive file. Their order says nothing, so each rule is applied
 * to all of them before the next.
 */
function assignWithoutSlot(draft: Draft, reports: readonly Report[]): void {
  const main = mainVolume(draft);
  const lostVolumes = (): DraftVolume[] =>
    draft
      .volumes()
      .filter((volume) => draft.isLost(volume))
      .sort(preferring(hasBackups));
  const lostBefore = lostVolumes();
  const unclear: Report[] = [];
  for (const report of reports) {
    const hostname = nodeHostname(report.node);
    const volume =
      draft.volumeOnNode.get(report.node.id) ?? // Rule 2b.
      lostBefore.find((lost) => currentCopy(lost)?.hostname === hostname); // Rule 2d.
    if (volume === undefined) unclear.push(report);
    else addCandidate(draft, volume, report);
  }

  const lost = lostVolumes();
  for (const report of unclear) {
    if (lost.length === 0) {
      addCandidate(draft, main ?? draft.createVolume(report.node.id), report); // Rule 2f.
      continue;
    }
    // Rule 2d. Several copies are candidates only if they cannot be of different volumes.
    const likeliest = onlyOne(lost) ?? onlyOne(lost.filter(hasBackups));
    const isClear = unclear.length === 1 || (lost.length === 1 && likeliest === main);
    if (likeliest !== undefined && isClear) addCandidate(draft, likeliest, report);
    else addGuess(draft, lost, report);
  }
}

/**
 * The "only volume in use" of rule 2f, which a user means by the name alone. It is the only volume of any replica,
 * or else the only one of a service with a single replica, or else the only unused one with backups.
 */
function mainVolume(draft: Draft): DraftVolume | undefined {
  const ofNumberedSlots = new Set<DraftVolume>();
  const ofSingleReplicas = new Set<DraftVolume>();
  for (const [slot, volume] of draft.volumeOfSlot) {
    if (isNumbered(slot)) ofNumberedSlots.add(volume);
    const user = userOfSlot(draft.view, slot);
    if (user?.slot === 1 && hasOneCopy(user.service)) ofSingleReplicas.add(volume);
  }
  const unusedWithBackups = draft
    .volumes()
    .filter((volume) => hasBackups(volume) && volume.slots.length === 0);
  return (
    onlyOne([...ofNumberedSlots]) ?? onlyOne([...ofSingleReplicas]) ?? onlyOne(unusedWithBackups)
  );
}

/**
 * Rule 2e. The copy is no candidate, so it stays a spare until a user decides. The problem `volume.copies` asks for that.
 * Several such copies go to different volumes, so that the user can confirm each of them.
 */
function addGuess(draft: Draft, lost: readonly DraftVolume[], report: Report): void {
  const hasNoSpare = (volume: Volume): boolean =>
    !volume.copies.some((copy) => isSpare(volume, copy));
  const [likeliest] = lost.toSorted(preferring(hasNoSpare));
  if (likeliest !== undefined) addCopy(draft, likeliest, report);
}

function addCandidate(draft: Draft, volume: DraftVolume, report: Report): void {
  const added = addCopy(draft, volume, report);
  added?.volume.candidates.push({ copy: added.copy, report });
}

/** @returns where the copy was added, if it has the volume's name */
function addCopy(
  draft: Draft,
  intended: DraftVolume,
  report: Report,
): { readonly volume: DraftVolume; readonly copy: VolumeCopy } | undefined {
  const copy = copyOfReport(report);
  copy.lineage = draft.input.lineageOfNewCopies ?? copy.lineage;
  if (report.name !== intended.name) {
    if (isLeftoverScratch(draft, intended, report)) copy.role = "scratch";
    intended.copies.push(copy);
    return undefined;
  }

  // Rule 2g. Only a new copy can become current, so this one stays new until the operation has ended.
  const couldBecomeCurrent =
    report.restoredMs > 0 ||
    currentNode(draft.view, intended) === undefined ||
    hasStartedEmptyOn(draft, intended, report);
  if (draft.isBusy(intended) && couldBecomeCurrent) return undefined;

  // Rule 2h.
  const isClone = intended.copies.some(({ id }) => id === copy.id);
  const volume = isClone ? draft.createVolume(report.node.id) : intended;

  const isForNewTask = draft.claims
    .onNode(report.node.id)
    .some(({ task }) => task.ranAtMs === undefined);
  if (isForNewTask && report.restoredMs === 0) copy.origin = { ...copy.origin, kind: "empty" };
  volume.copies.push(copy);
  draft.volumeOnNode.set(report.node.id, volume);
  return { volume, copy };
}

/**
 * A node can report a scratch copy after its operation has failed. Skep removes scratch copies, so a restored state,
 * which cannot know what the copy was for, keeps it instead.
 */
function isLeftoverScratch(draft: Draft, volume: Volume, report: Report): boolean {
  if (report.name !== scratchName(volume.name, report.id)) return false;
  const current = currentCopy(volume);
  // The record of replicated or shared data has no current copy, so its absence is no sign of a restored state.
  if (current === undefined) return draft.input.distributedPolicy !== undefined;
  return current.doubt === undefined;
}
