/** Step 5 of `reconcileVolumes`: turns the draft into records, with their slots, options, policies and pending renames. */
import { Multimap } from "../../../../../shared/core/multimap.js";
import { hasOneCopy } from "../../../../../shared/model/volumes/local-volumes.js";
import type { Volume, VolumeCopy } from "../../../../../shared/records/volume.js";
import type { StoreView } from "../../../../store/core/view.js";
import { keptName } from "../model/copy-names.js";
import { isNumbered, parseSlot, userOfSlot } from "../model/mounts.js";
import { isProvisional, optionsOf, reportOf } from "../model/reports.js";
import { withPolicy } from "../model/volume-policy.js";
import { currentCopy, currentNode, isLostMember } from "../model/volume-state.js";
import type { Draft } from "./draft.js";
import { withStandby } from "./follow-standby.js";

/** A service finds its volumes when it is created again, but jobs with new names must not fill a record. */
const FORMER_SLOTS_MAX = 256;

/** @returns the volumes, ordered by key */
export function completeRecords(draft: Draft): Volume[] {
  const slotsOfKey = new Multimap<string>();
  for (const [slot, { key }] of draft.volumeOfSlot) slotsOfKey.add(key, slot);
  return draft
    .volumes()
    .map(({ candidates: _candidates, removedCopies: _removedCopies, ...volume }) =>
      completeRecord(draft, { ...volume, slots: slotsOfKey.get(volume.key).sort() }),
    )
    .sort((a, b) => (a.key < b.key ? -1 : 1));
}

function completeRecord(draft: Draft, volume: Volume): Volume {
  const { input, view } = draft;
  const slots = slotsToKeep(view, volume);
  const options = reportedOptions(view, volume) ?? volume.options;
  const record = withPolicy(view, { ...volume, options, slots }, input.services);
  const copies = withOutdatedSetAside(draft, record);
  const distributedPolicy = record.key === input.name ? input.distributedPolicy : undefined;
  return withStandby(draft, {
    ...record,
    copies,
    ...(distributedPolicy && { policy: distributedPolicy }),
  });
}

/** Rule 5a. */
function slotsToKeep(view: StoreView, volume: Volume): string[] {
  const current = currentCopy(volume);
  // The slot of a global service cannot follow its volume to another node, so it leaves it to the slots that can.
  const following = volume.slots.filter(
    (slot) => isNumbered(slot) || parseSlot(slot).slot === current?.nodeId,
  );
  const slots = current !== undefined && following.length > 0 ? following : volume.slots;
  const ofRemovedServices = slots.filter((slot) => userOfSlot(view, slot) === undefined);
  const forgotten = new Set(ofRemovedServices.slice(FORMER_SLOTS_MAX));
  return slots.filter((slot) => !forgotten.has(slot));
}

function reportedOptions(view: StoreView, volume: Volume): Volume["options"] | undefined {
  const current = currentCopy(volume);
  const report = current && reportOf(currentNode(view, volume), current.name);
  return report && optionsOf(report);
}

/** Rule 5b. Tasks that may go to any node must not find an outdated copy under the name that they mount. */
function withOutdatedSetAside(draft: Draft, volume: Volume): VolumeCopy[] {
  const isOutdated = outdatedCopyTest(draft, volume);
  return volume.copies.map((copy) => {
    // The agent of an earlier release, which reports no ids, cannot rename a copy.
    const canBeSetAside =
      copy.role === "kept" && copy.name === volume.name && !isProvisional(copy.id);
    if (!canBeSetAside || !isOutdated(copy)) return copy;
    return { renameTo: keptName(volume.name, copy.id), ...copy };
  });
}

function outdatedCopyTest(draft: Draft, volume: Volume): (kept: VolumeCopy) => boolean {
  const { input, view } = draft;
  const current = currentCopy(volume);
  if (current?.doubt !== undefined || draft.isBusy(volume)) return () => false;

  // A member of replicated data that has lost its copy starts empty on any node, so all its kept copies are outdated.
  // They keep the name if they have driver options, because a revert could not give it back to them.
  const hasDriverOptions = Object.keys(volume.options.driver).length > 0;
  if (isLostMember(view, volume) && !hasDriverOptions) return () => true;

  const isCurrentInPlace =
    current?.name === volume.name && reportOf(currentNode(view, volume), volume.name) !== undefined;
  const mayRunElsewhere = !input.services.every(hasOneCopy);
  return (kept) => isCurrentInPlace && mayRunElsewhere && kept.replacedAtMs !== undefined;
}
