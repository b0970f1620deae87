/** Builds an operation's scratch copies while the services run. Each is in its record before it exists. */
import { MINUTE_MS, SECOND_MS } from "../../../../../../shared/core/time.js";
import { isKeptBackup } from "../../../../../../shared/model/backup.js";
import { nodeHostname } from "../../../../../../shared/model/node.js";
import { VOLUME_SLOT_LABEL } from "../../../../../../shared/model/volumes/local-volumes.js";
import type { Snapshot } from "../../../../../../shared/records/backups.js";
import type { Volume, VolumeCopy } from "../../../../../../shared/records/volume.js";
import type { Part } from "../../../../../../shared/records/volume-operation.js";
import { fail, firstStep, waitUpTo } from "../../../../../leader/operations/core/step.js";
import { nodeOfCopy } from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { replicationReport } from "../../../../../scheduling/volumes/core/lookup/standby-sets.js";
import { scratchName } from "../../../../../scheduling/volumes/core/model/copy-names.js";
import type { Copying } from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import { reportOf } from "../../../../../scheduling/volumes/core/model/reports.js";
import { currentCopy } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import type { Download } from "../../../backups/core/transfers.js";
import { listedSnapshots } from "../backup-log/listing.js";
import { copyOfPart, liveNodeOf, requireHome, untilConnected, volumeOf } from "../copies.js";
import { poolRefusal } from "../nodes/pool-fit.js";
import {
  attempt,
  change,
  orderEffect,
  perform,
  type Run,
  type Step,
  type VolumePlanningInput,
} from "../step.js";
import { untilRoomForCopies } from "./room.js";

/** An operation waits this long for the removal of earlier scratch copies, whose room it may need. */
const LEFTOVERS_MS = 20 * SECOND_MS;

/** What a volume gets: a backup, one of its kept copies, its standby, or else its present content. */
export interface Source {
  readonly key: string;
  readonly snapshot?: Snapshot;
  readonly kept?: VolumeCopy;
  /** The new copy is a clone: of the standby's moment, of the last round of a move, or of a snapshot for a backup. */
  readonly via?: "rounds" | "snapshot" | "standby";
}

/** The planner's input for an operation that has stored its parts. */
export interface RunWithParts<Operation extends Copying = Copying> extends Run<Operation> {
  readonly parts: readonly Part[];
}

/** The steps of an operation that has no parts yet. The last one stores them. */
export function planParts(run: Run<Copying>, choose: () => readonly Source[]): Step {
  const { operation, view } = run;
  const unrenamed = untilRenamed(run);
  if (unrenamed !== undefined) return unrenamed;
  const sources = choose();
  const copied = sources.filter((source) => needsRoom(run, source));
  const areClones = copied.length === 0 && sources.some(({ via }) => via !== undefined);
  const leftovers = areClones ? undefined : untilLeftoversAreGone(run);
  if (leftovers !== undefined) return leftovers;
  const measuring = untilRoomForCopies(run, copied);
  if (measuring !== undefined) return measuring;
  const volumes: Volume[] = [];
  const parts = sources.map((source): Part => {
    const { kept, key, snapshot, via } = source;
    const volume = volumeOf(view, key);
    const former = currentCopy(volume);
    const copy = kept ?? newScratch(run, volume, source);
    const part = { key, copyId: copy.id, ...(former && { formerId: former.id }) };
    if (kept) return { ...part, source: "kept" };
    volumes.push({ ...volume, copies: [...volume.copies, copy] });
    if (snapshot) return { ...part, source: "backup", snapshotId: snapshot.id };
    if (via === "standby") return { ...part, source: "standby" };
    return { ...part, source: "current", ...(via && { via }) };
  });
  return change({ volumes, operation: { ...operation, parts } });
}

/** A clone needs no room. Neither do rounds to a node that has snapshots of the volume, which bring only the difference. */
function needsRoom({ nodeId, view }: Run, { kept, key, via }: Source): boolean {
  if (via === "rounds") return replicationReport(view.node(nodeId), key)?.HasSnapshots !== true;
  return kept === undefined && via === undefined;
}

export function isCopiedByRsync(part: Part): boolean {
  return part.source === "current" && part.via === undefined;
}

/** A new copy of a volume that should have a standby is made in the pool, so that no conversion follows. */
function placeOfCopy({ nodeId, operation, view }: Run, { standby }: Volume): { isPooled?: true } {
  if (operation.by === "standby") return { isPooled: true };
  const node = view.node(nodeId);
  const isWanted = standby !== undefined && !standby.isEnding && operation.operation !== "backup";
  return isWanted && node && poolRefusal(node) === undefined ? { isPooled: true } : {};
}

/** @throws FailedPreconditionError the parts were planned for other current copies */
export function checkParts({ parts, view }: RunWithParts): void {
  for (const { formerId, key } of parts)
    if (currentCopy(volumeOf(view, key))?.id !== formerId)
      fail(`another copy of ${key} has become current meanwhile`);
}

/** Copies the current content. The pass under a hold is the last one. */
export function copyParts(run: RunWithParts, holdId?: string): Step | undefined {
  const { nodeId, parts, view } = run;
  return firstStep(parts, (part) => {
    if (!isCopiedByRsync(part)) return undefined;
    const volume = volumeOf(view, part.key);
    const from = {
      nodeId: requireHome(view, volume).id,
      name: volume.name,
      id: part.formerId ?? "",
    };
    const to = { name: copyOfPart(view, part).name, id: part.copyId };
    const place = placeOfCopy(run, volume);
    const effect = orderEffect(nodeId, {
      kind: "copy",
      from,
      to,
      ...place,
      ...(holdId && { holdId }),
    });
    return (
      untilConnected(run, from.nodeId) ??
      (holdId === undefined
        ? perform(run, `first pass ${part.key}`, effect, "copying while the services run")
        : perform(run, `last pass ${part.key}`, effect, "copying the volume"))
    );
  });
}

/** A last pass that has failed may have filled the disk on which the tasks are about to start. */
export function makeRoom(run: RunWithParts): Step | undefined {
  const { nodeId, operation, parts, results, view } = run;
  if (operation.operation !== "backup") return undefined;
  return firstStep(parts, (part) => {
    const error = results.get(`last pass ${part.key}`)?.error;
    if (error === undefined || error.isUnavailable) return undefined;
    const copy = { name: copyOfPart(view, part).name, id: part.copyId };
    return attempt(run, "make room", orderEffect(nodeId, { kind: "discard", copy }));
  });
}

export function copiedBytes({ results }: Run, { key }: Part): number {
  return results.get(`last pass ${key}`)?.copiedBytes ?? 0;
}

export function downloadParts(run: RunWithParts, kind: "download" | "verify"): Step | undefined {
  const { nodeId, parts, view } = run;
  const downloads = downloadsOf(run);
  if (downloads.length === 0) return undefined;
  const creation = firstStep(parts, (part) => {
    if (part.source !== "backup") return undefined;
    const volume = volumeOf(view, part.key);
    const labels = labelsOfCopy(run, volume);
    const copy = { name: copyOfPart(view, part).name, id: part.copyId };
    return perform(
      run,
      `create ${part.key}`,
      orderEffect(nodeId, { kind: "create", copy, labels, ...placeOfCopy(run, volume) }),
    );
  });
  return creation ?? perform(run, kind, { kind, nodeId, downloads });
}

export function labelsOfCopy(run: Run, volume: Volume): Record<string, string> {
  const slot = creatorOf(run, volume);
  return { ...volume.options.labels, ...(slot && { [VOLUME_SLOT_LABEL]: slot }) };
}

/** The slot that the current copy was created for, or another if that is unknown or has left the volume. */
function creatorOf({ view }: Run, volume: Volume): string | undefined {
  const copy = currentCopy(volume);
  const report = copy && reportOf(nodeOfCopy(view, copy), copy.name);
  return volume.slots.find((slot) => slot === report?.slot) ?? volume.slots[0];
}

export function downloadsOf(run: RunWithParts): readonly Download[] {
  const fromBackups = run.parts.filter((part) => part.source === "backup");
  const snapshotsOf = listedSnapshots(run, "list");
  return fromBackups.map((part) => {
    const { key, snapshotId } = part;
    const snapshot =
      snapshotsOf(key).find(({ id }) => id === snapshotId) ??
      fail(`the backup of ${key} was removed`);
    return { key, snapshot, into: copyOfPart(run.view, part).name };
  });
}

/** A rename that is under way must not arrive after those of this operation. */
function untilRenamed(run: Run): Step | undefined {
  const { nodeId, operation, view } = run;
  const volumes = operation.volumes.map((key) => volumeOf(view, key));
  const isHere = (copy: VolumeCopy): boolean => nodeOfCopy(view, copy)?.id === nodeId;
  const renamed = volumes.find(({ copies }) =>
    copies.some(
      (copy) =>
        copy.renameTo && liveNodeOf(view, copy) && (copy.role === "current" || isHere(copy)),
    ),
  );
  if (renamed === undefined) return undefined;
  return waitUpTo(run, "renames", MINUTE_MS) ?? fail(describeUnrenamed(run, renamed.key));
}

function untilLeftoversAreGone(run: Run): Step | undefined {
  const { nodeId, operation, view } = run;
  const hasLeftovers = operation.volumes
    .flatMap((key) => volumeOf(view, key).copies)
    .some((copy) => copy.role === "scratch" && nodeOfCopy(view, copy)?.id === nodeId);
  return hasLeftovers ? waitUpTo(run, "leftovers", LEFTOVERS_MS) : undefined;
}

export function describeUnrenamed({ problemOf }: VolumePlanningInput, key: string): string {
  return `a copy of ${key} is yet to be renamed: ${problemOf(key) ?? "its node has not reported it"}`;
}

function newScratch(run: Run, volume: Volume, { snapshot, via }: Source): VolumeCopy {
  const { atMs, nodeId, operation, view } = run;
  const id = run.newId();
  const current = currentCopy(volume);
  const copied = operation.operation === "backup" ? "backup" : "move";
  const restored = operation.by === "recovery" || via === "standby" ? "recovery" : "restore";
  const from = snapshot?.id ?? current?.hostname ?? "";
  return {
    id,
    name: scratchName(volume.name, id),
    nodeId,
    hostname: nodeHostname(view.node(nodeId) ?? fail("the node was removed")),
    role: "scratch",
    origin: {
      kind: snapshot || via === "standby" ? restored : copied,
      atMs,
      from,
      operationId: operation.id,
    },
    // The backups of the new content must not count as kept.
    lineage:
      snapshot && isKeptBackup(snapshot) ? operation.id : ((snapshot ?? current)?.lineage ?? ""),
  };
}
