/** What a standby has of a set, and which volumes can start from it. */
import type { NodeId } from "../../../../../../shared/model/ids.js";
import { isDown, type Node } from "../../../../../../shared/model/node.js";
import type {
  MomentVolume,
  ReceivedMoment,
} from "../../../../../../shared/model/standby/moment.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import { nodeOfCopy } from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import {
  replicationReport,
  setOf,
} from "../../../../../scheduling/volumes/core/lookup/standby-sets.js";
import {
  currentCopy,
  nodesWithMoment,
} from "../../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { groupOf } from "../../../records/core/volume-group.js";
import type { VolumePlanningInput } from "../step.js";

/** The lease of a volume's current copy. */
export interface Lease {
  readonly key: string;
  readonly copyId: string;
  readonly leaseId: string;
  readonly standbyId: NodeId;
}

export interface StandbyMoment {
  readonly volumes: readonly Omit<MomentVolume, "snapshotId">[];
  /** By the wall clock. It is infinite if the standby's report says only that its rounds are on time. */
  readonly takenAtMs: number;
}

export const NO_MOMENT: StandbyMoment = { volumes: [], takenAtMs: -Infinity };

/** Undefined if the current copy has no standby. */
export function leaseOf(volume: Volume): Lease | undefined {
  const { node } = volume.standby ?? {};
  if (node === undefined || node.copyId !== currentCopy(volume)?.id) return undefined;
  return { key: volume.key, copyId: node.copyId, leaseId: node.leaseId, standbyId: node.id };
}

/** Undefined if the volume has no standby, or that node is down or removed. */
export function liveStandbyOf(view: StoreView, volume: Volume): Node | undefined {
  const lease = leaseOf(volume);
  const node = lease && view.node(lease.standbyId);
  return isDown(node) ? undefined : node;
}

/** Whether the node of the current copy is down, or has been removed. */
export function hasLostPrimary(view: StoreView, volume: Volume): boolean {
  const copy = currentCopy(volume);
  if (copy === undefined) return false;
  const node = nodeOfCopy(view, copy);
  return node === undefined || isDown(node);
}

/** What the description of the volume's standby says. It lags behind, so a recovery asks the node itself. */
export function reportedMoment(view: StoreView, volume: Volume): StandbyMoment {
  const reports = liveStandbyOf(view, volume)?.description?.Replications ?? {};
  const volumes: StandbyMoment["volumes"][number][] = [];
  let takenAtMs = Infinity;
  for (const { key } of setOf(view, volume.key)) {
    const { LateSince, Received } = reports[key] ?? {};
    if (Received === undefined) continue;
    const { CopyID: copyId, LeaseID: leaseId } = Received;
    volumes.push({ key, copyId, ...(leaseId !== undefined && { leaseId }) });
    if (LateSince !== undefined) takenAtMs = Math.min(takenAtMs, Date.parse(LateSince));
  }
  return volumes.length === 0 ? NO_MOMENT : { volumes, takenAtMs };
}

/** A node that is not down, and reports a moment of the current copy. */
export interface ReportedStandby {
  readonly node: Node;
  /** As in `StandbyMoment`. */
  readonly takenAtMs: number;
}

/** What a user can start: the standby, or else the former standby with the newest moment. */
export function startableStandby(view: StoreView, volume: Volume): ReportedStandby | undefined {
  const all = nodesWithMoment(view, volume, currentCopy(volume))
    .filter((node) => !isDown(node))
    .map((node) => {
      const { LateSince } = replicationReport(node, volume.key) ?? {};
      return { node, takenAtMs: LateSince === undefined ? Infinity : Date.parse(LateSince) };
    });
  const newestMs = Math.max(...all.map(({ takenAtMs }) => takenAtMs));
  return (
    all.find(({ node }) => provesFence(node, volume)) ??
    all.find(({ takenAtMs }) => takenAtMs === newestMs)
  );
}

/** Whether the node is the volume's standby, and reports a moment under the present lease. */
export function provesFence(node: Node | undefined, volume: Volume): boolean {
  const lease = leaseOf(volume);
  if (lease === undefined || lease.standbyId !== node?.id) return false;
  return replicationReport(node, volume.key)?.Received?.LeaseID === lease.leaseId;
}

/** @param answeredMs when the node has answered with the moment, by the monotonic clock */
export function timeOfMoment(
  { atMs, nowMs }: VolumePlanningInput,
  { ageMs }: ReceivedMoment,
  answeredMs: number,
): number {
  return Math.floor(atMs - (nowMs - answeredMs) - ageMs);
}

/** Only a moment under the present lease proves that the primary's fence was in place. */
export function isInMoment(volume: Volume, { volumes }: StandbyMoment): boolean {
  const lease = leaseOf(volume);
  return volumes.some(
    ({ copyId, key, leaseId }) =>
      key === lease?.key && copyId === lease.copyId && leaseId === lease.leaseId,
  );
}

/** The groups of the volume's set, beginning with its own. They leave out volumes that no task has created yet. */
export function groupsOfSet(view: StoreView, key: string): readonly (readonly Volume[])[] {
  const groups: (readonly Volume[])[] = [];
  const seen = new Set<string>();
  for (const member of [key, ...setOf(view, key).map((volume) => volume.key)]) {
    if (seen.has(member)) continue;
    const group = groupOf(view, member).filter(({ copies }) => copies.length > 0);
    for (const volume of group) seen.add(volume.key);
    groups.push(group);
  }
  return groups;
}
