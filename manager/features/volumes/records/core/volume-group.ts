/** Which volumes are used together, and are therefore backed up, restored and moved together. */
import type { Volume } from "../../../../../shared/records/volume.js";
import { findVolume } from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { VolumeIndex } from "../../../../scheduling/volumes/core/lookup/volume-index.js";
import { usersOf, volumesOfUser } from "../../../../scheduling/volumes/core/lookup/volume-users.js";
import { slotName, userOfSlot } from "../../../../scheduling/volumes/core/model/mounts.js";
import { currentCopy } from "../../../../scheduling/volumes/core/model/volume-state.js";
import type { StateIndex } from "../../../../store/core/state-index.js";
import type { StoreView } from "../../../../store/core/view.js";

/** The volume and all that slots use together with it, ordered by key. Empty for an unknown key. */
export function groupOf(view: StoreView, key: string): readonly Volume[] {
  const volume = findVolume(view, key);
  if (volume === undefined) return [];
  if (volume.policy?.distributed) return [volume];
  const linked = view.index(LinkedVolumes).of(linksOf(view, volume));
  return linked.some((volume) => volume.key === key) ? linked : [...linked, volume].sort(byKey);
}

/** A move or a revert takes the rest of a volume's group along, so advice needs one command for each group. */
export function oneOfEachGroup(view: StoreView, keys: readonly string[]): string[] {
  return keys.filter(
    (key) => groupOf(view, key).find((member) => keys.includes(member.key))?.key === key,
  );
}

/** A slot, which connects its volumes. */
interface Link {
  readonly id: string;
  readonly volumes: () => readonly Volume[];
}

/** A list asks for the group of each member, so the answers are kept until the state changes. */
class LinkedVolumes implements StateIndex {
  readonly #view: StoreView;
  readonly #known = new Map<string, readonly Volume[]>();

  constructor(view: StoreView) {
    this.#view = view;
  }

  changed(): void {
    if (this.#known.size > 0) this.#known.clear();
  }

  of(links: readonly Link[]): readonly Volume[] {
    const ids = links.map(({ id }) => id).join();
    return this.#known.getOrInsertComputed(ids, () => follow(this.#view, links));
  }
}

function follow(view: StoreView, first: readonly Link[]): readonly Volume[] {
  const links = new Map(first.map((link) => [link.id, link]));
  const group = new Map<string, Volume>();
  for (const { volumes } of links.values()) {
    for (const other of volumes()) {
      if (group.has(other.key) || other.policy?.distributed) continue;
      group.set(other.key, other);
      for (const link of linksOf(view, other)) links.set(link.id, link);
    }
  }
  return [...group.values()].sort(byKey);
}

function linksOf(view: StoreView, volume: Volume): readonly Link[] {
  const users = usersOf(view, volume);
  if (users.length > 0)
    return users.map((user) => ({ id: slotName(user), volumes: () => volumesOfUser(view, user) }));
  const nodeId = currentCopy(volume)?.nodeId;
  return volume.slots
    .filter((slot) => userOfSlot(view, slot) === undefined)
    .map((slot) => ({ id: `${slot}@${nodeId ?? ""}`, volumes: () => leftBy(view, slot, nodeId) }));
}

/** The unused volumes that a removed service has left on the node. A new deployment needs them together. */
function leftBy(view: StoreView, slot: string, nodeId: string | undefined): readonly Volume[] {
  return view
    .index(VolumeIndex)
    .keysOfSlot(slot)
    .map((key) => findVolume(view, key))
    .filter((other) => other !== undefined)
    .filter((other) => currentCopy(other)?.nodeId === nodeId && usersOf(view, other).length === 0);
}

function byKey(a: Volume, b: Volume): number {
  return a.key < b.key ? -1 : 1;
}
