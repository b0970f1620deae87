/** Finds the volumes that have a standby, and the sets that they form (docs/design/standbys.md). */
import { Multimap } from "../../../../../shared/core/multimap.js";
import type { ReplicationReport } from "../../../../../shared/docker-api/pool.js";
import type { NodeId } from "../../../../../shared/model/ids.js";
import type { Node } from "../../../../../shared/model/node.js";
import type { Standby, Volume, VolumeCopy } from "../../../../../shared/records/volume.js";
import type { Move, VolumeOperation } from "../../../../../shared/records/volume-operation.js";
import { epochOf } from "../../../../store/core/epoch.js";
import type { StateIndex } from "../../../../store/core/state-index.js";
import type { StoreView } from "../../../../store/core/view.js";
import { slotName } from "../model/mounts.js";
import { isCommitted } from "../model/operation-kinds.js";
import { currentCopy } from "../model/volume-state.js";
import { findVolume, nodeOfCopy, operationOf, volumesNamed } from "./read-volumes.js";
import { VolumeIndex } from "./volume-index.js";
import { usersOf } from "./volume-users.js";

/** A volume that should have a standby. */
export type StandbyVolume = Volume & { readonly standby: Standby };

/**
 * The volumes that share a standby with this one, including itself, ordered by key. All should have a standby, and have
 * their current copies on one node. Some may not be pooled yet, or have another standby or none so far.
 * Empty if the volume should have no standby.
 */
export function setOf(view: StoreView, key: string): readonly StandbyVolume[] {
  return allSets(view).find((set) => set.some((volume) => volume.key === key)) ?? [];
}

/** Ordered by their first volumes. */
export function allSets(view: StoreView): readonly (readonly StandbyVolume[])[] {
  return view.index(Sets).all();
}

/** Whether the copy's node, which may be down, has reported it as part of its pool. */
export function isPooled(view: StoreView, copy: VolumeCopy): boolean {
  const details = nodeOfCopy(view, copy)?.description?.VolumeDetails ?? {};
  // The node may report a rename before or after the record has it.
  const named = details[copy.name];
  const detail =
    named?.ID === copy.id ? named : Object.values(details).find(({ ID }) => ID === copy.id);
  return detail?.Pooled === true;
}

/** The id of the running operation that has revoked the lease of the volume's current copy. */
export function revokingOperation(view: StoreView, { key, standby }: Volume): string | undefined {
  const operation = operationOf(view, key);
  if (standby?.node === undefined || operation?.epoch !== epochOf(view)) return undefined;
  const revokes = "revokes" in operation ? operation.revokes : undefined;
  return revokes?.includes(standby.node.leaseId) === true ? operation.id : undefined;
}

/** The nodes that get rounds of the volume: its standby, the next one, and the target of its move. */
export function receiversOf(view: StoreView, volume: Volume): readonly NodeId[] {
  const { standby } = volume;
  if (standby === undefined) return [];
  const ids = [standby.node?.id, standby.nextNodeId, targetOfRounds(view, volume)];
  return [...new Set(ids.filter((id) => id !== undefined))];
}

function targetOfRounds(view: StoreView, volume: Volume): NodeId | undefined {
  const move = operationOf(view, volume.key);
  if (move?.operation !== "move" || move.epoch !== epochOf(view) || isCommitted(move))
    return undefined;
  const isElsewhere = (currentCopy(volume)?.nodeId ?? move.nodeId) !== move.nodeId;
  return isElsewhere && canSendRounds(view, move) ? move.nodeId : undefined;
}

type MoveFacts = Pick<VolumeOperation, "nodeId" | "volumes"> & Pick<Move, "mayStop" | "parts">;

/**
 * A move uses rounds if all its copies are pooled and should have a standby, and its target's pool takes transfers. One that may
 * stop its services copies the files instead while the primary's rounds fail. Its parts fix the choice.
 */
export function canSendRounds(
  view: StoreView,
  { mayStop, nodeId, parts, volumes }: MoveFacts,
): boolean {
  if (parts !== undefined)
    return parts.some((part) => part.source === "current" && part.via === "rounds");
  const canBeSent = (volume: Volume | undefined): boolean => {
    const copy = volume && currentCopy(volume);
    if (volume === undefined || copy === undefined) return true;
    const isFailing = replicationReport(nodeOfCopy(view, copy), volume.key)?.Error !== undefined;
    return volume.standby !== undefined && isPooled(view, copy) && !(isFailing && mayStop === true);
  };
  const target = nodeId && view.node(nodeId);
  const { Error: error, Room } = target?.description?.Pool ?? {};
  const takesTransfers = canHavePool(target) && error === undefined && Room !== "full";
  return takesTransfers && volumes.every((key) => canBeSent(findVolume(view, key)));
}

export function canHavePool(node: Node | undefined): boolean {
  const pool = node?.description?.Pool;
  return pool !== undefined && pool.Unavailable === undefined;
}

export function replicationReport(
  node: Node | undefined,
  key: string,
): ReplicationReport | undefined {
  const reports = node?.description?.Replications ?? {};
  return Object.hasOwn(reports, key) ? reports[key] : undefined;
}

/** A list asks for the set of each volume, so the sets are kept until the state changes. */
class Sets implements StateIndex {
  readonly #view: StoreView;
  #known: readonly (readonly StandbyVolume[])[] | undefined;

  constructor(view: StoreView) {
    this.#view = view;
  }

  changed(): void {
    this.#known = undefined;
  }

  all(): readonly (readonly StandbyVolume[])[] {
    this.#known ??= findSets(this.#view);
    return this.#known;
  }
}

function findSets(view: StoreView): StandbyVolume[][] {
  const volumes = view
    .index(VolumeIndex)
    .standbyNames()
    .flatMap((name) => volumesNamed(view, name))
    .filter((volume): volume is StandbyVolume => volume.standby !== undefined);
  const links = new Map(volumes.map((volume) => [volume, linksOf(view, volume)]));
  const volumesOfLink = new Multimap<StandbyVolume>();
  for (const [volume, own] of links) for (const link of own) volumesOfLink.add(link, volume);

  const remaining = new Set(volumes);
  const sets: StandbyVolume[][] = [];
  for (const first of remaining) {
    const set = new Set([first]);
    const followed = new Set<string>();
    for (const volume of set) {
      remaining.delete(volume);
      for (const link of links.get(volume) ?? []) {
        if (!followed.has(link)) for (const other of volumesOfLink.get(link)) set.add(other);
        followed.add(link);
      }
    }
    sets.push([...set].sort((a, b) => (a.key < b.key ? -1 : 1)));
  }
  return sets;
}

/** Volumes of one node are linked by their stack and by their slots, also by those of removed services. */
function linksOf(view: StoreView, volume: StandbyVolume): readonly string[] {
  const nodeId = currentCopy(volume)?.nodeId;
  if (nodeId === undefined) return [];
  const { stack } = volume.standby;
  const slots = [...volume.slots, ...usersOf(view, volume).map(slotName)];
  const ofSlots = slots.map((slot) => `${nodeId} slot ${slot}`);
  return stack === "" ? ofSlots : [...ofSlots, `${nodeId} stack ${stack}`];
}
