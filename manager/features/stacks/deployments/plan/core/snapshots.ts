/** Reads the snapshots that precede the releases of a stack from the records of its volumes. */
import type { Release } from "../../../../../../shared/docker-api/release.js";
import type {
  ReleaseSnapshot,
  Volume,
  VolumeCopy,
} from "../../../../../../shared/records/volume.js";
import { nodeOfCopy } from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { allSets, isPooled } from "../../../../../scheduling/volumes/core/lookup/standby-sets.js";
import { currentCopy } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { releaseRecords } from "../../../../../store/records/core/read-releases.js";
import { liveNodeOf } from "../../../../volumes/operations/core/copies.js";

export interface VolumeWithCopy {
  readonly volume: Volume;
  readonly copy: VolumeCopy;
}

export interface StackSnapshot extends ReleaseSnapshot {
  /** The number of the release that it precedes. */
  readonly release: number;
  readonly atMs: number;
  readonly copies: readonly VolumeWithCopy[];
}

/** The stack's volumes with a standby whose current copies are in a pool. */
export function pooledVolumes(view: StoreView, stack: string): Volume[] {
  return allSets(view)
    .flat()
    .filter((volume) => {
      const copy = currentCopy(volume);
      return volume.standby.stack === stack && copy !== undefined && isPooled(view, copy);
    });
}

export function isBeingTaken(
  { origin, role, snapshot }: VolumeCopy,
  deploymentId: string,
): boolean {
  return role === "scratch" && snapshot !== undefined && origin.operationId === deploymentId;
}

/**
 * Finds the newest snapshot of the data that the target's version has left. It must be whole, and on the nodes that have
 * the volumes now: a restore elsewhere would leave the services where their constraints may not let them run.
 */
export function snapshotFor(view: StoreView, target: Release): StackSnapshot | undefined {
  return newestSnapshot(
    view,
    target,
    ({ copy, volume }) => liveNodeOf(view, copy)?.id === currentCopy(volume)?.nodeId,
  );
}

/** As `snapshotFor`, but the volumes may have left the nodes of the snapshot, and these may be down. */
export function snapshotOnAnyNode(view: StoreView, target: Release): StackSnapshot | undefined {
  return newestSnapshot(view, target, ({ copy }) => nodeOfCopy(view, copy) !== undefined);
}

function newestSnapshot(
  view: StoreView,
  target: Release,
  isUsable: (kept: VolumeWithCopy) => boolean,
): StackSnapshot | undefined {
  const record = releaseRecords(view, target.Stack).find(
    ({ facts }) => facts.release.Number === target.Number,
  );
  const usable = pooledVolumes(view, target.Stack)
    .flatMap((volume) => volume.copies.map((copy) => ({ volume, copy })))
    .filter((found) => found.copy.role === "kept" && isUsable(found));
  let newest: StackSnapshot | undefined;
  for (const { origin, snapshot } of usable.map(({ copy }) => copy)) {
    if (snapshot === undefined || snapshot.digest !== record?.facts.digest) continue;
    const copies = usable.filter(({ copy }) => copy.snapshot?.sequence === snapshot.sequence);
    if (copies.length === snapshot.originals.length && snapshot.sequence > (newest?.sequence ?? 0))
      newest = { ...snapshot, release: Number(origin.from), atMs: origin.atMs, copies };
  }
  return newest;
}
