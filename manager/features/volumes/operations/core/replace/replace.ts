/**
 * A restore, a recovery, a move or a revert, up to the transaction that makes its copies current. Until
 * then it has changed nothing but scratch copies, so a failure has nothing to undo.
 */
import { inLargestUnit } from "../../../../../../shared/core/bytes.js";
import { MINUTE_MS, NS_PER_MS } from "../../../../../../shared/core/time.js";
import type { TaskId } from "../../../../../../shared/model/ids.js";
import { nodeHostname } from "../../../../../../shared/model/node.js";
import { shouldRun } from "../../../../../../shared/model/task-state.js";
import type { Volume, VolumeCopy } from "../../../../../../shared/records/volume.js";
import type { Part } from "../../../../../../shared/records/volume-operation.js";
import { fail, waitUpTo } from "../../../../../leader/operations/core/step.js";
import { awaitedNodes } from "../../../../../scheduling/volumes/core/lookup/awaited-nodes.js";
import { tasksOfVolume } from "../../../../../scheduling/volumes/core/lookup/volume-users.js";
import { keptName } from "../../../../../scheduling/volumes/core/model/copy-names.js";
import {
  isFromStandby,
  isRecovery,
  type Replacement,
  type Revoking,
} from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import { describeSnapshot } from "../../../backups/core/snapshots.js";
import { groupOf } from "../../../records/core/volume-group.js";
import { end } from "../backup-log/ending.js";
import { listedSnapshots, listRepository } from "../backup-log/listing.js";
import { backupWarnings, chooseBackups, usableBackups } from "../backup-log/moments.js";
import { copyOfPart, homeOf, liveNodeOf, requireHome, slotsOf, volumeOf } from "../copies.js";
import { chooseNode, firstKey } from "../nodes/choose-node.js";
import { conversionSources } from "../standbys/convert.js";
import { change, type Run, type Step, type Writes } from "../step.js";
import { cloneLastRound, cloneStandby, sendEarlyRounds, takenOverAtMs } from "../steps/clones.js";
import { untilLeasesEnd, untilTakenOver } from "../steps/fence.js";
import {
  checkParts,
  copiedBytes,
  copyParts,
  downloadParts,
  downloadsOf,
  isCopiedByRsync,
  planParts,
  type RunWithParts,
  type Source,
} from "../steps/parts.js";
import { checkMayStop, revertSources, withRestOfGroup } from "../steps/sources.js";
import { hasLostPrimary } from "../steps/standby-moment.js";
import { describeMoment } from "../steps/start-standby.js";
import { hold, holdIdOf, released, whileStopped } from "../steps/stop.js";
import { untilDeployed } from "./await-deployment.js";
import { withUnstarted, workingSlots } from "./failback.js";
import { checkStillLost, HAS_RETURNED } from "./recovery.js";
import { describeOlderBackup } from "./recovery-outlook.js";

/** Tasks start again after this time if the managers are lost. Their grace periods and the copy add to it. */
const STOP_LIMIT_MS = 15 * MINUTE_MS;
/** The significant digits of the size that a move reports. */
const SIZE_DIGITS = 4;

export function planReplacement(run: Run<Replacement>): Step {
  const { operation, view } = run;
  const { parts } = operation;
  if (isRecovery(operation)) checkStillLost(view, operation);
  else if (isFromStandby(operation) && !hasLostPrimary(view, volumeOf(view, firstKey(operation))))
    fail(HAS_RETURNED);
  if (parts !== undefined) return replaceCopies({ ...run, parts });
  const readsBackups = operation.operation === "restore" && !isFromStandby(operation);
  return (
    (readsBackups ? listRepository(run, "list") : undefined) ??
    planParts(run, () => withRestOfGroup(view, operation, chooseSources(run)))
  );
}

function replaceCopies(run: RunWithParts<Replacement>): Step {
  const { operation, parts, view } = run;
  checkParts(run);
  // A drain of both nodes must not wait for a whole transfer to the second one.
  if (parts.some((part) => part.source === "current" && part.via === "rounds")) checkTarget(run);
  const step = downloadParts(run, "download") ?? copyParts(run) ?? sendEarlyRounds(run);
  if (step !== undefined) return step;
  if (parts.length === 0) {
    const home = requireHome(view, volumeOf(view, firstKey(operation)));
    return end(run, "completed", (key) => `volume ${key} is on ${nodeHostname(home)} already`);
  }
  if (operation.stop === undefined) {
    if (operation.operation === "move") checkMayStop(view, operation, parts);
    checkTarget(run);
  }
  const fencing = operation.operation === "move" ? undefined : untilFenced({ ...run, operation });
  if (fencing !== undefined) return fencing;
  return whileStopped(
    run,
    stopLimitMs(run),
    () =>
      cloneLastRound(run, holdIdOf(operation)) ??
      untilReported(run) ??
      hold(run, "sealed") ??
      untilDeployed(run) ??
      commit(run),
  );
}

/** A download precedes this, so that a primary which still serves is fenced only when its replacement is ready. */
function untilFenced(run: RunWithParts<Revoking>): Step | undefined {
  const takingOver = untilTakenOver(run);
  if (takingOver !== undefined) return takingOver;
  // A standby that was out of reach when the recovery began may have returned.
  for (const { key, snapshot } of isRecovery(run.operation) ? downloadsOf(run) : [])
    if (snapshot.atMs < (takenOverAtMs(run, key) ?? -Infinity)) fail(describeOlderBackup(key));
  return cloneStandby(run) ?? untilLeasesEnd(run);
}

function chooseSources(run: Run<Replacement>): readonly Source[] {
  const { operation, view } = run;
  if (operation.operation === "move")
    return operation.by === "standby" ? conversionSources(view, operation.volumes) : [];
  if (operation.operation === "revert") return revertSources(view, operation).sources;
  if (isFromStandby(operation)) return operation.volumes.map((key) => ({ key, via: "standby" }));
  const snapshotsOf = listedSnapshots(run, "list");
  if (operation.by !== "recovery") return chooseBackups(view, operation, snapshotsOf);
  return usableBackups(groupOf(view, firstKey(operation)), snapshotsOf);
}

/** The cluster may have changed while the copies were built. */
function checkTarget({ nodeId, operation, parts, view }: RunWithParts): void {
  chooseNode(view, operation);
  for (const volume of new Set(operation.volumes.flatMap((key) => groupOf(view, key)))) {
    const home = homeOf(view, volume);
    if (home && home.id !== nodeId && !parts.some(({ key }) => key === volume.key))
      fail(
        `its services now also use the volume ${volume.key} on ${nodeHostname(home)}: try again`,
      );
  }
}

/** The last pass reads both copies, which takes at most about twice as long as the first. */
function stopLimitMs(run: RunWithParts): number {
  const { operation, parts, view } = run;
  const volumes = parts.map(({ key }) => volumeOf(view, key));
  const gracesNs = slotsOf(view, volumes).map(
    ({ service }) =>
      view.revision(service.id, service.revision)?.template.ContainerSpec?.StopGracePeriod ?? 0,
  );
  const copiedMs = Math.max(
    ...parts.map(({ key }) => run.results.get(`first pass ${key}`)?.endedMs ?? -Infinity),
  );
  // This includes what former leaders have copied.
  const firstPassMs = Math.max(0, run.atMs - operation.startedAtMs - (run.nowMs - copiedMs));
  return Math.ceil(STOP_LIMIT_MS + Math.max(0, ...gracesNs) / NS_PER_MS + 2 * firstPassMs);
}

function untilReported(run: RunWithParts): Step | undefined {
  const { parts, view } = run;
  const missing = parts.find((part) => !liveNodeOf(view, copyOfPart(view, part)));
  return (
    missing &&
    (waitUpTo(run, "report", MINUTE_MS) ??
      fail(`the node has not reported the copy of ${missing.key}`))
  );
}

function commit(run: RunWithParts<Replacement>): Step {
  checkTarget(run);
  const { atMs, operation, parts, view } = run;
  const { stop } = operation;
  const before = parts.flatMap(({ key }) => volumeOf(view, key).copies);
  // A revert finds the copies that were replaced last, also if an earlier leader's clock was ahead.
  const replacedAtMs = Math.max(atMs, ...before.map((copy) => (copy.replacedAtMs ?? 0) + 1));
  const choice = awaitedNodes(view).length === 0 ? {} : { chosenAtMs: atMs };
  return change({
    evictions: parts.flatMap((part) => evictionsOf(run, part)),
    volumes: parts.map((part) => {
      const volume = withReplacement(withMoment(run, part), part.copyId, replacedAtMs, choice);
      return isRecovery(operation) ? withUnstarted(volume, workingSlots(view, volume)) : volume;
    }),
    operation: {
      ...released(operation),
      // The originals of a move are known to equal their copies only while the hold lasts.
      // The tasks of a conversion start on the node of that hold, so its originals are renamed instead.
      ...(stop &&
        operation.operation === "move" &&
        operation.by !== "standby" && { stop: { ...stop, volumes: [] } }),
      step: "replacing the volume",
      committed: { message: describeParts(run), sequence: view.sequence },
    },
  });
}

/** The tasks that a lost primary may still run. Its fence stays until it has ended them. */
function evictionsOf({ newId, view }: Run, { key }: Part): NonNullable<Writes["evictions"]> {
  const volume = volumeOf(view, key);
  if (volume.standby === undefined || !hasLostPrimary(view, volume)) return [];
  return tasksOfVolume(view, volume)
    .filter(({ desired }) => shouldRun(desired))
    .map(({ id }) => ({ taskId: id, successorId: newId() as TaskId }));
}

/** The clone of a standby and the copy that it replaces get the time from which they differ. */
function withMoment(run: RunWithParts, { copyId, formerId, key, source }: Part): Volume {
  const volume = volumeOf(run.view, key);
  const momentMs = source === "standby" ? takenOverAtMs(run, key) : undefined;
  if (momentMs === undefined) return volume;
  const copies = volume.copies.map((copy) => {
    if (copy.id === copyId) return { ...copy, origin: { ...copy.origin, momentMs } };
    return copy.id === formerId ? { ...copy, unsentSinceMs: momentMs } : copy;
  });
  return { ...volume, copies };
}

/** Makes the copy current, and orders the renames that give it the volume's name. The new copy gets a new standby. */
function withReplacement(
  volume: Volume,
  copyId: string,
  replacedAtMs: number,
  choice: Pick<VolumeCopy, "chosenAtMs">,
): Volume {
  const copies = volume.copies
    .filter(({ doubt }) => doubt !== "missing")
    .map((copy): VolumeCopy => {
      const {
        chosenAtMs: _chosen,
        doubt: _doubt,
        renameTo: _name,
        replacedAtMs: _time,
        snapshot: _snapshot,
        unstarted: _slots,
        ...plain
      } = copy;
      const aside = keptName(volume.name, copy.id);
      const needsName = copy.name !== volume.name;
      const { unsentSinceMs: _unsent, ...whole } = plain;
      if (copy.id === copyId)
        return {
          ...whole,
          ...choice,
          ...(needsName && { renameTo: volume.name }),
          role: "current",
        };
      if (copy.role === "current") return { ...plain, role: "kept", replacedAtMs, renameTo: aside };
      return copy.name === volume.name ? { ...copy, renameTo: aside } : copy;
    });
  if (volume.standby === undefined) return { ...volume, copies };
  const { nextNodeId: _next, node: _node, ...standby } = volume.standby;
  return { ...volume, copies, standby };
}

function describeParts(run: RunWithParts<Replacement>): string {
  const { operation, parts, view } = run;
  const backups = downloadsOf(run);
  const done = parts.map((part) => {
    const { hostname, name, origin } = copyOfPart(view, part);
    const { snapshot } = backups.find(({ key }) => key === part.key) ?? {};
    if (snapshot)
      return `${parts.length > 1 ? `${part.key}: ` : ""}${describeSnapshot(snapshot)} is restored on ${hostname}`;
    if (part.copyId === part.formerId)
      return `volume ${part.key} goes on with its copy on ${hostname}`;
    if (part.source === "kept")
      return `volume ${part.key} has returned to the copy ${name} on ${hostname}`;
    if (part.source === "standby")
      return `volume ${part.key} goes on with its standby on ${hostname}, as of ${describeMoment(takenOverAtMs(run, part.key) ?? run.atMs)}`;
    if (!isCopiedByRsync(part))
      return `volume ${part.key} moved from ${origin.from ?? ""} to ${hostname}`;
    const { size, unit } = inLargestUnit(copiedBytes(run, part));
    const way =
      operation.by === "standby"
        ? `into the pool of ${hostname}`
        : `from ${origin.from ?? ""} to ${hostname}`;
    return `volume ${part.key} moved ${way}: ${Number(size.toPrecision(SIZE_DIGITS))}${unit}, compared`;
  });
  if (operation.by === "recovery" && operation.operation === "revert")
    done.push("a service could not run on the replaced content, which is kept");
  return [...done, ...backupWarnings(backups).map((warning) => `warning: ${warning}`)].join("; ");
}
