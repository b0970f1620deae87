/** Where a one-off task finds the current copies of its volumes. Unlike a slot, it never gets a copy of its own. */
import { matchesNode, parseConstraints } from "../../../../../shared/model/constraint.js";
import type { Service } from "../../../../../shared/model/service.js";
import { localVolumes } from "../../../../../shared/model/volumes/local-volumes.js";
import type { Volume } from "../../../../../shared/records/volume.js";
import type { StoreView } from "../../../../store/core/view.js";
import { findRecord } from "../../../../store/records/core/read-records.js";
import { volumesNamed } from "../lookup/read-volumes.js";
import { namesOfSlot, usersOf } from "../lookup/volume-users.js";
import { hasContent } from "../model/volume-state.js";
import { describeStopped } from "../volume-stops.js";
import { ANYWHERE, isAvailable, SlotPlacement, type VolumePlace } from "./slot-placement.js";
import { describeSplitGroup } from "./volume-waits.js";

/** `ANYWHERE` if all of its volumes are yet to be created. */
export function oneOffPlace(view: StoreView, service: Service): VolumePlace {
  const { id, revision } = service;
  const template = view.revision(id, revision)?.template ?? {};
  const user = { service, slot: 1 };
  const slot = findRecord(view, "one-off", id)?.facts.slot ?? "";
  const choices = namesOfSlot(view, user, revision, localVolumes(template))
    .map((name) => candidates(view, name, slot))
    .filter(({ length }) => length > 0);
  if (choices.length === 0) return ANYWHERE;
  const stopped = describeStopped(view, () => choices.flat());
  if (stopped !== undefined) return { wait: { for: "backup", reason: stopped } };
  const placement = new SlotPlacement(view, user, revision);
  const places = choices.map((volumes) => volumes.map((volume) => placement.placeOf(volume)));
  const nodes = (places[0] ?? [])
    .map(({ nodeId }) => nodeId && view.node(nodeId))
    .filter((node) => node !== undefined)
    .filter((node) => places.every((ofName) => ofName.some(({ nodeId }) => nodeId === node.id)));
  const constraints = parseConstraints(template.Placement?.Constraints ?? []);
  // If no node fits, the scheduler says why.
  const node =
    nodes.find((node) => isAvailable(node) && matchesNode(constraints, node)) ?? nodes[0];
  if (node !== undefined) return { nodeId: node.id };
  const waiting = places.flat().find(({ wait }) => wait !== undefined);
  return waiting ?? { wait: { for: "user", reason: describeSplitGroup(view, choices.flat()) } };
}

/** Where replicas have their own volumes, the task prefers the volume of its slot, and then any that a service uses. */
function candidates(view: StoreView, name: string, slot: string): readonly Volume[] {
  const all = volumesNamed(view, name).filter((volume) => hasContent(view, volume));
  const own = all.filter(({ slots }) => slots.includes(slot));
  if (own.length > 0) return own;
  const used = all.filter((volume) => usersOf(view, volume).length > 0);
  return used.length > 0 ? used : all;
}
