/** Which records of a name the leader stores, and which it removes. */
import { HOUR_MS } from "../../../../../shared/core/time.js";
import { canonicalText } from "../../../../../shared/model/stable-hash.js";
import type { Volume } from "../../../../../shared/records/volume.js";
import { operationOf } from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { VolumeIndex } from "../../../../scheduling/volumes/core/lookup/volume-index.js";
import { isNumbered, userOfSlot } from "../../../../scheduling/volumes/core/model/mounts.js";
import {
  mayHaveBackups,
  mayHaveSnapshots,
} from "../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../store/core/view.js";
import { recordUse } from "./record-use.js";

/** Long enough for users to read why an operation failed that has left nothing else. */
const HISTORY_MS = HOUR_MS;

export interface RecordsPlan {
  readonly changed: readonly Volume[];
  readonly removedKeys: readonly string[];
  readonly wakeInMs?: number;
}

export function planRecords(view: StoreView, name: string, atMs: number): RecordsPlan {
  const index = view.index(VolumeIndex);
  const uses = index.named(name).all.map((volume) => recordUse(view, volume, atMs));
  const all = uses.map(({ volume }) => volume);
  const stored = new Map(index.stored(name).map((volume) => [volume.key, volume]));
  // Hosts also have volumes that the cluster has never used.
  const isUsed = all.some(({ policy, slots }) => slots.length > 0 || policy !== undefined);
  if (!isUsed && stored.size === 0 && view.backup(name) === undefined)
    return { changed: [], removedKeys: [] };
  const leftMs = ({ backups }: Volume): number =>
    (backups.history[0]?.endedAtMs ?? -Infinity) + HISTORY_MS - atMs;
  const empty = all.filter(
    (volume) =>
      !holdsSomething(view, volume) &&
      (volume.policy === undefined || (all.length > 1 && !volume.policy.distributed)),
  );
  const removed = new Set(empty.filter((volume) => leftMs(volume) <= 0));
  const wakeInMs = uses.reduce(
    (soonestMs, use) => Math.min(soonestMs, use.wakeInMs),
    empty.length > removed.size ? HISTORY_MS : Infinity,
  );
  return {
    changed: all.filter(
      (volume) =>
        !removed.has(volume) && canonicalText(volume) !== canonicalText(stored.get(volume.key)),
    ),
    removedKeys: [...removed].map(({ key }) => key),
    ...(wakeInMs < Infinity && { wakeInMs }),
  };
}

/** The copy of a removed node is remembered while a slot could replace it, in case its disk returns. */
function holdsSomething(view: StoreView, volume: Volume): boolean {
  const { backups, copies, key, slots } = volume;
  return (
    copies.some(({ nodeId }) => view.node(nodeId) !== undefined) ||
    mayHaveBackups(view, volume) ||
    mayHaveSnapshots(view, volume) ||
    (volume.snapshotsToDrop ?? volume.unusedSnapshots) !== undefined ||
    backups.snapshots.length + backups.incomplete.length > 0 ||
    operationOf(view, key) !== undefined ||
    (copies.length > 0 &&
      slots.some((slot) => isNumbered(slot) && userOfSlot(view, slot) !== undefined))
  );
}
