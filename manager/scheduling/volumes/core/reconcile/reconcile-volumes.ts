/**
 * Decides whose data each copy of a volume is, and which copy tasks use. It handles all volumes of one name together,
 * because each replica of a service may have its own volume of that name.
 *
 * The input is what the records said last, what the nodes report now, and what the services declare. The steps and
 * the numbers of their rules are those of the table in docs/design/volumes.md.
 *
 * It gives no orders to nodes, and forgets no copy that a node has. Applied to its own result it changes nothing,
 * except that rules 1d and 2g can leave work for a second pass.
 */
import type { Volume } from "../../../../../shared/records/volume.js";
import type { StoreView } from "../../../../store/core/view.js";
import { declaredPolicy } from "../model/volume-policy.js";
import { assignCopies } from "./assign-copies.js";
import { assignSlots } from "./assign-slots.js";
import { chooseCurrentCopies } from "./choose-current.js";
import { completeRecords } from "./complete-records.js";
import { Draft, type VolumeInput } from "./draft.js";
import { followCopies } from "./follow-copies.js";

/** @returns the volumes, ordered by key, including those that hold nothing any more */
export function reconcileVolumes(view: StoreView, input: VolumeInput): readonly Volume[] {
  const draft = new Draft(view, input);
  const newCopies = followCopies(draft);
  createDeclaredVolume(draft);
  assignCopies(draft, newCopies);
  chooseCurrentCopies(draft);
  assignSlots(draft);
  return completeRecords(draft);
}

/** A backup policy needs a record before any node has a copy, for example to restore the volume. */
function createDeclaredVolume(draft: Draft): void {
  const { distributedPolicy, name, services } = draft.input;
  if (draft.volumeOfKey(name) !== undefined) return;
  const isDeclared =
    draft.volumes().length === 0 &&
    services.some((service) => declaredPolicy(service, name) !== undefined);
  if (isDeclared || distributedPolicy !== undefined) draft.createVolume("");
}
