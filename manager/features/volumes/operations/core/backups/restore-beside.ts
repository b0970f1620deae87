/**
 * Restores a database into a second service, the restored copy, and leaves the live data alone. The
 * source is the database's continuous archive, or a dump from a backup.
 *
 * A plan is computed again after each step. The function of a step returns undefined once the step is
 * done, so `first() ?? second()` runs the steps in order.
 */
import { assert } from "../../../../../../shared/errors/assert.js";
import { ARCHIVES_FORMAT, KEPT_LINEAGE } from "../../../../../../shared/model/backup.js";
import { docsCommand } from "../../../../../../shared/model/docs-command.js";
import { serviceName } from "../../../../../../shared/model/service.js";
import type { Task } from "../../../../../../shared/model/task.js";
import { formatUtc } from "../../../../../../shared/model/timestamp.js";
import type { Archive } from "../../../../../../shared/records/backups.js";
import type {
  ArchiveVerification,
  DistributedRestore,
  LocalRestore,
  RestoreBeside,
} from "../../../../../../shared/records/volume-operation.js";
import { fail } from "../../../../../leader/operations/core/step.js";
import {
  backupLogOf,
  findDistributed,
  policyOf,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { checkReadableByManagers } from "../../../../../store/core/manager-formats.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { findRestoredCopy, restoredCopyName } from "../../../backups/core/restored-copy.js";
import { describeSnapshot } from "../../../backups/core/snapshots.js";
import type { ArchiveRestore } from "../../../backups/core/transfers.js";
import { end } from "../backup-log/ending.js";
import { listedSnapshots, listRepository } from "../backup-log/listing.js";
import { chooseBackups } from "../backup-log/moments.js";
import { firstKey } from "../nodes/choose-node.js";
import { writingMembers } from "../nodes/distributed-access.js";
import type { OperationRequest, RequestFor } from "../operation-request.js";
import {
  attempt,
  change,
  perform,
  type Run,
  type Step,
  type VolumePlanningInput,
} from "../step.js";
import { hasFoundRoom, untilRoomForCopies } from "../steps/room.js";
import { acceptedSpan, chooseSpan, hasAllCommits } from "./archive-spans.js";
import { newMomentMs } from "./back-up.js";

const RESTORE = "restore";

/** Checks a request that creates or uses a restored copy. @throws FailedPreconditionError */
export function checkRestoredCopy(view: StoreView, request: OperationRequest): void {
  const { operation } = request;
  const usesCopy = operation === "restore" && request.usesRestoredCopy === true;
  if (operation !== "restore-beside" && operation !== "verify-archive" && !usesCopy) return;
  checkReadableByManagers(view, ARCHIVES_FORMAT);
  const key = firstKey(request);
  if (operation === "restore-beside") checkRestoreBeside(view, request);
  else if (operation === "verify-archive")
    checkArchiveHasTime(requireArchive(view, key), request.untilMs);
  else requireCopy(view, key);
}

/** @throws FailedPreconditionError if the archive cannot be restored to the requested time */
function checkArchiveHasTime(archive: Archive, untilMs: number | undefined): void {
  chooseSpan(archive, untilMs);
}

function requireArchive(view: StoreView, key: string): Archive {
  return (
    backupLogOf(view, key).archive ??
    fail(`the archive of ${key} is off: see ${docsCommand("point-in-time")}`)
  );
}

function requireCopy(view: StoreView, key: string): Task {
  const copy =
    findRestoredCopy(view, key) ??
    fail(`volume ${key} has no restored copy: first run \`skep backup restore --beside ${key}\``);
  const name = serviceName(copy.service.frame);
  return (
    copy.task ??
    fail(
      `the restored copy has stopped: remove it with \`skep service rm ${name}\`, and restore it again`,
    )
  );
}

function checkRestoreBeside(view: StoreView, request: RequestFor<"restore-beside">): void {
  const key = firstKey(request);
  const { policy, service } = policyOf(view, key) ?? {};
  if (service === undefined || policy?.load === undefined)
    fail(
      `only a volume whose policy has dump and load can be restored beside its service, and ${key} has none`,
    );
  const name = restoredCopyName(service);
  if (view.serviceByName(name) !== undefined)
    fail(`service ${name} exists already: remove it first with \`skep service rm ${name}\``);
  const { archive } = backupLogOf(view, key);
  if (archive !== undefined && request.snapshotId === undefined)
    checkArchiveHasTime(archive, request.untilMs);
}

export function planRestoreBeside(run: Run<RestoreBeside>): Step {
  const { nodeId, operation, view } = run;
  const key = firstKey(operation);
  if (backupLogOf(view, key).archive !== undefined && operation.snapshotId === undefined) {
    const time = operation.untilMs === undefined ? "its end" : formatUtc(operation.untilMs);
    return restoreArchive(run, "keep") ?? completeWithCopy(run, `the archive up to ${time}`);
  }
  const listing = listRepository(run, "list");
  if (listing !== undefined) return listing;
  const [backup] = chooseBackups(view, operation, listedSnapshots(run, "list"));
  if (backup?.snapshot.content !== "dump") fail(`that backup of ${key} has files, and no dump`);
  // The dump is loaded into the new service, so the download names no volume.
  const download = { ...backup, into: "" };
  return (
    untilRoomForCopies(run, [backup]) ??
    perform(run, RESTORE, { kind: "restore-dump", nodeId, download }) ??
    completeWithCopy(run, describeSnapshot(backup.snapshot))
  );
}

export function planArchiveVerification(run: Run<ArchiveVerification>): Step {
  const { check } = policyOf(run.view, firstKey(run.operation))?.policy ?? {};
  const checked = check === undefined ? "; the policy has no check" : ", and has passed the check";
  return (
    restoreArchive(run, "check") ?? end(run, "completed", `the archive was restored${checked}`)
  );
}

export function needsDumpOfCopy({
  snapshotId,
  usesRestoredCopy,
}: DistributedRestore | LocalRestore): boolean {
  return usesRestoredCopy === true && snapshotId === undefined;
}

/**
 * Plans the first part of a restore from the restored copy. The copy's dump becomes a backup, and the
 * operation goes on as a restore of that backup. The backup gets a lineage (a series of backups) of
 * its own, so no other backup displaces it and no later restore chooses it.
 */
export function planDumpOfCopy(
  input: VolumePlanningInput,
  operation: DistributedRestore | LocalRestore,
): Step {
  const key = firstKey(operation);
  const { id: taskId, nodeId } = requireCopy(input.view, key);
  assert(nodeId !== undefined, "a running task has a node");
  const { momentMs: atMs, ...rest } = operation;
  // The backup's time is stored first, so that a repeated upload has the same time.
  if (atMs === undefined)
    return change({
      operation: { ...operation, momentMs: newMomentMs({ ...input, operation }) },
    });
  const lineage = `${KEPT_LINEAGE}${operation.id}-copy`;
  const source = { content: "dump", taskId } as const;
  const upload = { key, source, atMs, lineage, isByOperator: false };
  const step = perform(input, "dump of the copy", { kind: "upload", nodeId, upload });
  if (step !== undefined) return step;
  const { id = "", incomplete } = input.results.get("dump of the copy")?.uploaded ?? {};
  return incomplete === undefined
    ? change({ operation: { ...rest, snapshotId: id } })
    : fail(incomplete);
}

function restoreArchive(
  run: Run<ArchiveVerification | RestoreBeside>,
  purpose: ArchiveRestore["purpose"],
): Step | undefined {
  const { nodeId, operation, results, view } = run;
  if (results.has(RESTORE) && results.get(RESTORE)?.error === undefined) return undefined;
  const { untilMs } = operation;
  const key = firstKey(operation);
  const archive = requireArchive(view, key);
  const span = acceptedSpan(archive, untilMs);
  const restore = { key, span, untilMs, hasAllCommits: hasAllCommits(span, untilMs), purpose };
  return (
    (span.toMs === undefined ? flush(run, key) : undefined) ??
    untilRoomForCopies(run, [{ key, bytes: span.bytes }]) ??
    perform(run, RESTORE, { kind: "restore-archive", nodeId, restore })
  );
}

/**
 * Has the primary send its last commits to the archive. If that fails, a restore to the archive's end
 * fails too. A restore to a given time goes on, because that time may be in the archive already.
 */
function flush(run: Run<ArchiveVerification | RestoreBeside>, key: string): Step | undefined {
  const { operation, view } = run;
  const data = findDistributed(view, key);
  const [primary] = data === undefined ? [] : writingMembers(view, data);
  // The check for room follows the flush, so an operation that has passed it does not flush again.
  if (primary === undefined || hasFoundRoom(run)) return undefined;
  const member = { key, taskId: primary.task.id };
  const effect = { kind: "flush-archive", nodeId: primary.node.id, member } as const;
  const carryOut = operation.untilMs === undefined ? perform : attempt;
  return carryOut(run, "flush", effect, "archiving the last commits");
}

/** Ends the operation, and records the restored copy and what it was restored from. */
function completeWithCopy(run: Run, source: string): Step {
  const { restored } = run.results.get(RESTORE) ?? {};
  const service = restored && run.view.service(restored.serviceId);
  if (restored === undefined || service === undefined) fail("the restored copy was removed");
  const note = restored.note === "" ? "" : `; ${restored.note}`;
  return {
    ...end(run, "completed", `service ${serviceName(service.frame)} has ${source}${note}`),
    restoredCopy: { serviceId: service.id, source },
  };
}
