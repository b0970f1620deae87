/** Removes the snapshots that nobody needs. They may be a volume's last content, so each removal needs a reason. */
import { HOUR_MS } from "../../../../../../shared/core/time.js";
import type { NodeId } from "../../../../../../shared/model/ids.js";
import type { Node } from "../../../../../../shared/model/node.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import { awaitedNodes } from "../../../../../scheduling/volumes/core/lookup/awaited-nodes.js";
import {
  blockingOperationOf,
  findVolume,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import {
  receiversOf,
  replicationReport,
} from "../../../../../scheduling/volumes/core/lookup/standby-sets.js";
import { nodesWithSnapshots } from "../../../../../scheduling/volumes/core/model/snapshot-holders.js";
import { currentCopy } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { homeOf } from "../copies.js";
import {
  change,
  orderEffect,
  retryUntilDone,
  type Step,
  type VolumePlanningInput,
} from "../step.js";
import { mostUrgent } from "../steps/clean-up.js";
import { askPrimary } from "./ask-primary.js";

/** A host that is needed again within this time gets only the difference. */
const KEPT_MS = 24 * HOUR_MS;
/** An answer counts for this long. The same node may have snapshots of the volume again later. */
const ANSWER_MS = 5_000;

export function planSnapshots(input: VolumePlanningInput, key: string): Step | undefined {
  const { view } = input;
  const volume = findVolume(view, key);
  if (volume === undefined || awaitedNodes(view).length > 0) return undefined;
  return ofRemovedContent(input, volume) ?? ofFormerHolders(input, volume);
}

/** The record after a user has removed its current copy. Its snapshots follow, also on nodes that are away. */
export function afterRemoval(view: StoreView, volume: Volume, copyId: string | undefined): Volume {
  const { standby, ...rest } = volume;
  const { nextNodeId, node, ...policy } = standby ?? { maxAgeMs: 0, stack: "" };
  const primaryId = standby && volume.copies.find(({ id }) => id === copyId)?.nodeId;
  const holders = nodesWithSnapshots(view, volume.key).map(({ id }) => id);
  const all = [...(volume.snapshotsToDrop ?? []), ...holders, primaryId, node?.id, nextNodeId];
  const snapshotsToDrop = [...new Set(all.filter((id) => id !== undefined))].sort();
  return {
    ...rest,
    copies: volume.copies.filter(({ id }) => id !== copyId),
    ...(standby && { standby: policy }),
    ...(snapshotsToDrop.length > 0 && { snapshotsToDrop }),
  };
}

function ofRemovedContent(input: VolumePlanningInput, volume: Volume): Step | undefined {
  const { view } = input;
  const { snapshotsToDrop: listed = [], ...rest } = volume;
  // A new volume with the same key may have its snapshots there by now.
  const inUse = nodesInUse(view, volume);
  const remaining = listed
    .filter((id) => !inUse.includes(id) && !hasJustSucceeded(input, `drop ${id}`))
    .map((id) => view.node(id))
    .filter((node) => node !== undefined);
  if (remaining.length < listed.length) {
    const snapshotsToDrop = remaining.map(({ id }) => id);
    return change({ volumes: [remaining.length > 0 ? { ...rest, snapshotsToDrop } : rest] });
  }
  const steps = remaining.filter(isReady).map((node) => drop(input, volume, node));
  return mostUrgent(input, steps);
}

function ofFormerHolders(input: VolumePlanningInput, volume: Volume): Step | undefined {
  const { atMs, view } = input;
  const inUse = nodesInUse(view, volume);
  const holders = nodesWithSnapshots(view, volume.key).filter(({ id }) => !inUse.includes(id));
  const { unusedSnapshots: recorded = [], ...rest } = volume;
  const unusedSnapshots = holders.map(
    ({ id }) => recorded.find(({ nodeId }) => nodeId === id) ?? { nodeId: id, sinceMs: atMs },
  );
  const isRecorded =
    recorded.length === holders.length && unusedSnapshots.every((one) => recorded.includes(one));
  if (!isRecorded)
    return change({ volumes: [holders.length > 0 ? { ...rest, unusedSnapshots } : rest] });

  const home = homeOf(view, volume);
  if (home === undefined || !isReady(home) || blockingOperationOf(view, volume.key))
    return undefined;
  const steps: Step[] = [];
  for (const node of holders.filter(isReady)) {
    const sinceMs = recorded.find(({ nodeId }) => nodeId === node.id)?.sinceMs ?? atMs;
    const wakeInMs = sinceMs + keptMs(view, volume, node) - atMs;
    if (wakeInMs > 0) steps.push({ kind: "wait", name: "kept", wakeInMs });
    else steps.push(dropOnceAnswered(input, volume, node, home));
  }
  return mostUrgent(input, steps);
}

/** How long the node keeps snapshots that no round uses. */
function keptMs(view: StoreView, volume: Volume, node: Node): number {
  const { copies, key, standby } = volume;
  const receivedId = replicationReport(node, key)?.Received?.CopyID;
  const isKnown = receivedId === undefined || copies.some(({ id }) => id === receivedId);
  // A restored state does not know the copies that were made after it was saved.
  if (currentCopy(volume)?.doubt !== undefined) return isKnown ? KEPT_MS : Infinity;
  if (standby === undefined) return isKnown ? 0 : KEPT_MS;
  // Until the standby has a moment, these snapshots are the only other content.
  const received = replicationReport(standby.node && view.node(standby.node.id), key)?.Received;
  if (received === undefined || received.CopyID !== standby.node?.copyId) return Infinity;
  return node.description?.Pool?.Room === undefined ? KEPT_MS : 0;
}

/** The primary keeps its snapshots while the volume should have a standby, as the base of the next transfer. */
function nodesInUse(view: StoreView, volume: Volume): readonly NodeId[] {
  const primaryId = volume.standby && currentCopy(volume)?.nodeId;
  return [...receiversOf(view, volume), ...(primaryId === undefined ? [] : [primaryId])];
}

function dropOnceAnswered(
  input: VolumePlanningInput,
  volume: Volume,
  node: Node,
  primary: Node,
): Step {
  const step = drop(input, volume, node);
  const isUnderWay = step.kind === "effect" && input.present?.name === step.name;
  return step.kind === "wait" || isUnderWay ? step : (askPrimary(input, primary) ?? step);
}

function drop(input: VolumePlanningInput, { key }: Volume, { id }: Node): Step {
  return retryUntilDone(input, `drop ${id}`, orderEffect(id, { kind: "drop-snapshots", key }));
}

function hasJustSucceeded({ nowMs, results }: VolumePlanningInput, name: string): boolean {
  const result = results.get(name);
  return result !== undefined && result.error === undefined && nowMs - result.endedMs < ANSWER_MS;
}

function isReady({ status }: Node): boolean {
  return status.state === "ready";
}
