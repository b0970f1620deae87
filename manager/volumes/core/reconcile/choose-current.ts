/** Decides whether a copy that no operation has made becomes the current one. */
import type { Volume, VolumeCopy } from "../../../../shared/records/volume.js";
import type { StoreView } from "../../../store/core/view.js";
import { type Report, reportOf } from "../model/reports.js";
import { currentCopy, currentNode, isSpare } from "../model/volume-state.js";
import type { Claim } from "./claims.js";

/** A copy that has the volume's name, and has got it since the record was stored. */
export interface Arrival {
  readonly copy: VolumeCopy;
  readonly report: Report;
  /** Those of the volume's own slots. */
  readonly claims: readonly Claim[];
}

export interface CopyChanges {
  readonly arrivals: readonly Arrival[];
  /** The copies that were removed from their nodes. */
  readonly removed: readonly VolumeCopy[];
}

/** @returns undefined if the record stays as it is, which may leave the choice to a user */
export function chooseCurrent(
  view: StoreView,
  volume: Volume,
  { arrivals, removed }: CopyChanges,
): VolumeCopy | undefined {
  const current = currentCopy(volume);
  const node = currentNode(view, volume);
  if (current !== undefined && node !== undefined) {
    const { atMs, kind } = current.origin;
    const label = reportOf(node, current.name)?.restoredMs ?? 0;
    const sinceMs = label > 0 || kind === "found" ? label : atMs;
    return latest(
      arrivals.filter(({ report }) => report.restoredMs > sinceMs),
      ({ report }) => report.restoredMs,
    );
  }
  if (arrivals.length > 0)
    return latest(arrivals, ({ claims, report }) =>
      // Of two tasks that run, either may keep the record. The other's copy gets its own.
      claims.reduce((ms, { usedMs }) => Math.max(ms, usedMs), report.restoredMs),
    );
  // A user has chosen by removing the others, which is also how clients of earlier releases end a move.
  const spares = volume.copies.filter((copy) => isSpare(volume, copy));
  const isChosen = current === undefined && removed.some(({ name }) => name === volume.name);
  return isChosen && spares.length === 1 ? spares[0] : undefined;
}

/** Whether a slot has begun another copy, of which a restored state cannot know if it is the newer one. */
export function isContested(
  view: StoreView,
  volume: Volume,
  arrivals: readonly Arrival[],
): boolean {
  return (
    currentCopy(volume)?.doubt !== undefined &&
    currentNode(view, volume) !== undefined &&
    arrivals.some(({ report }) => report.restoredMs === 0 && volume.slots.includes(report.slot))
  );
}

function latest(
  arrivals: readonly Arrival[],
  timeOf: (arrival: Arrival) => number,
): VolumeCopy | undefined {
  const lastMs = Math.max(...arrivals.map(timeOf));
  const last = arrivals.filter((arrival) => timeOf(arrival) === lastMs);
  return last.length === 1 || lastMs === Infinity ? last[0]?.copy : undefined;
}

/** @param chosen one of the copies; undefined leaves none current */
export function withCurrent(
  copies: readonly VolumeCopy[],
  chosen: VolumeCopy | undefined,
  atMs: number,
): VolumeCopy[] {
  return copies.flatMap((copy): VolumeCopy[] => {
    const { doubt, renameTo: _renameTo, replacedAtMs: _replacedAtMs, ...plain } = copy;
    if (copy === chosen) return [{ ...plain, role: "current" }];
    if (copy.role !== "current") return [copy];
    return doubt === "missing" ? [] : [{ ...plain, role: "kept", replacedAtMs: atMs }];
  });
}
