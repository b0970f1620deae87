/**
 * A restore or a revert of replicated or shared data. No copy can take its place, so it is overwritten where
 * it is, after a backup of the present content. The operation stores that it has begun to overwrite before it does.
 */
import { MINUTE_MS, SECOND_MS } from "../../../../../../shared/core/time.js";
import { FailedPreconditionError } from "../../../../../../shared/errors/cluster-error.js";
import { isKeptBackup, keptLineageOf } from "../../../../../../shared/model/backup.js";
import { isJob, serviceName } from "../../../../../../shared/model/service.js";
import { shouldRun } from "../../../../../../shared/model/task-state.js";
import { REPLICATED_SUFFIX } from "../../../../../../shared/model/volumes/volume-key.js";
import type { Snapshot } from "../../../../../../shared/records/backups.js";
import type { Overwrite } from "../../../../../../shared/records/volume-operation.js";
import { fail, waitUpTo } from "../../../../../leader/operations/core/step.js";
import {
  mountOf,
  servicesOnShare,
} from "../../../../../scheduling/volumes/core/model/distributed.js";
import type { Overwriting } from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import { describeSnapshot } from "../../../backups/core/snapshots.js";
import { UnchangedError } from "../../../backups/core/unchanged-error.js";
import { describeKept, end } from "../backup-log/ending.js";
import { listedSnapshots, listRepository } from "../backup-log/listing.js";
import { backupWarnings, chooseBackups } from "../backup-log/moments.js";
import { untilConnected } from "../copies.js";
import { memberVolumes, readyMembers, writingMembers } from "../nodes/distributed-access.js";
import { change, perform, type Step } from "../step.js";
import { untilRoomToLoad } from "../steps/room.js";
import { haveStopped, holdIdOf, released } from "../steps/stop.js";
import { type Attempt, orElsewhere, stepName } from "./attempt.js";
import { liveSource, store, storedId } from "./back-up.js";
import { presentContent } from "./content.js";
import { keptBackup } from "./request.js";

/** This is longer than the grace period of any service. */
const STOP_LIMIT_MS = 15 * MINUTE_MS;
const START_LIMIT_MS = 10 * MINUTE_MS;
/** A load gets signals for 6 seconds, and is then killed. */
export const CANCEL_LIMIT_MS = 15 * SECOND_MS;

export function planDistributedRestore(attempt: Attempt<Overwriting>): Step {
  const { cancelledAtMs, overwrite } = attempt.operation;
  if (overwrite?.done !== undefined)
    return (
      untilStarted(attempt) ??
      end(attempt, "completed", overwrite.done + describeKept(overwrite, attempt.operation.volumes))
    );
  if (overwrite !== undefined)
    return cancelledAtMs === undefined
      ? write(attempt, overwrite)
      : untilLoadEnds(attempt, overwrite, cancelledAtMs);
  const listing = orElsewhere(attempt, () => listRepository(attempt, stepName(attempt, "list")));
  if (listing !== undefined) return listing;
  const { data, operation, view } = attempt;
  const snapshot = chooseBackup(attempt);
  // A later attempt must not choose the backup that this one is about to take.
  if (operation.snapshotId !== snapshot.id)
    return change({ operation: { ...operation, snapshotId: snapshot.id } });
  return (
    untilRoomToLoad(attempt, { key: data.volume.key, snapshot }, memberVolumes(view, data)) ??
    untilStopped(attempt) ??
    orElsewhere(attempt, () => keepPresent(attempt, snapshot)) ??
    beginWriting(attempt, snapshot)
  );
}

/** An id can also name a dump from the time before the volume was replicated. */
function chooseBackup(attempt: Attempt<Overwriting>): Snapshot {
  const { data, operation, view } = attempt;
  const { key } = data.volume;
  const keys =
    operation.snapshotId === undefined ? [key] : [key, key.replace(REPLICATED_SUFFIX, "")];
  const all = [...new Set(keys)].flatMap(listedSnapshots(attempt, stepName(attempt, "list")));
  const snapshot =
    operation.operation === "revert"
      ? keptBackup(data.volume, operation.snapshotId ?? operation.copy, all)
      : (chooseBackups(view, operation, () => all)[0]?.snapshot ??
        fail(`the repository has no backup of ${key}`));
  if (snapshot.content === liveSource(attempt).content) return snapshot;
  const mismatch =
    snapshot.content === "dump"
      ? "is a dump, and the policy has none"
      : "has files, and the policy has a dump";
  return fail(`${describeSnapshot(snapshot)} ${mismatch}`);
}

/** The nodes get no hold, which would start the tasks at its limit, on files that are half restored. */
function untilStopped(attempt: Attempt<Overwriting>): Step | undefined {
  const { operation, results, view } = attempt;
  if (operation.access.taskId !== undefined || results.has("stopped")) return undefined;
  if (operation.stop === undefined) {
    const stop = { holdId: holdIdOf(operation), volumes: operation.volumes };
    return change({ operation: { ...operation, stop, step: "stopping the services" } });
  }
  if (haveStopped(view, operation.stop)) return { kind: "change", name: "stopped" };
  return waitUpTo(attempt, "stop", STOP_LIMIT_MS) ?? fail("the services have not stopped");
}

function keepPresent(attempt: Attempt<Overwriting>, snapshot: Snapshot): Step | undefined {
  const { operation } = attempt;
  const { id, momentMs = 0 } = operation;
  if (!mayWrite(attempt)) fail("the task is no longer ready, or no longer the primary");
  if (operation.operation === "restore" && operation.discardsCurrent === true) return undefined;
  try {
    return (
      store(attempt, {
        lineage: `${keptLineageOf(id)}${momentMs}`,
        mayBeEmpty: true,
        isByOperator: false,
      }) ?? listRepository(attempt, stepName(attempt, "stored"))
    );
  } catch (error) {
    if (!(error instanceof FailedPreconditionError)) throw error;
    const command = `\`skep backup restore --discard-current --id ${snapshot.id} ${attempt.data.volume.key}\``;
    return fail(
      `the present content could not be backed up (${command} gives it up): ${error.message}`,
    );
  }
}

/** Until an overwrite succeeds, a revert goes on meaning the last content that was whole. */
function beginWriting(attempt: Attempt<Overwriting>, snapshot: Snapshot): Step {
  const { data, operation, view } = attempt;
  const { momentMs: _, ...rest } = operation;
  const formerContent = data.volume.content;
  const id = storedId(attempt);
  const kept = id === undefined ? {} : { keptId: id };
  const content = presentContent(
    view,
    data,
    isKeptBackup(snapshot) ? operation.id : (snapshot.lineage ?? ""),
  );
  const isWhole = content.isUnfinished !== true && operation.operation === "restore";
  return {
    kind: "change",
    name: "overwrite",
    operation: { ...rest, overwrite: kept, ...(formerContent && { formerContent }) },
    volumes: [
      { ...data.volume, content: { ...content, ...(isWhole && kept), isUnfinished: true } },
    ],
  };
}

/** Files can be restored twice. A load may add to the data, and that of a former leader may still run. */
function write(attempt: Attempt<Overwriting>, overwrite: Overwrite): Step {
  const { data, nodeId, operation, results, view } = attempt;
  const { key } = data.volume;
  const target = liveSource(attempt);
  if (target.content === "dump" && !results.has("overwrite"))
    fail("the leader changed during the load, whose result is unknown");
  const { cause } = results.get("write")?.error ?? {};
  // A former leader may have restored a part of the files.
  if (cause instanceof UnchangedError && results.has("overwrite"))
    return endUnchanged(attempt, cause.message);
  const listing =
    untilConnected(attempt, nodeId) ?? listRepository(attempt, stepName(attempt, "list"));
  if (listing !== undefined) return listing;
  const snapshot = chooseBackup(attempt);
  const writing = perform(attempt, "write", {
    kind: "overwrite",
    nodeId,
    overwrite: { key, snapshot, target, disks: memberVolumes(view, data) },
  });
  if (writing !== undefined) return writing;
  // A load can keep a task too busy for its checks.
  if (!mayWrite(attempt))
    return (
      waitUpTo(attempt, "role", MINUTE_MS) ??
      fail(
        "the task that loaded the dump is no longer ready or no longer the primary, so the others may lack it",
      )
    );
  const { isUnfinished: _, ...content } = presentContent(view, data, operation.id);
  const warnings = backupWarnings([{ key, snapshot }]).map((warning) => `; warning: ${warning}`);
  const done = `${describeSnapshot(snapshot)} is restored${warnings.join("")}`;
  return change({
    operation: { ...released(operation), overwrite: { ...overwrite, done } },
    volumes: [
      {
        ...data.volume,
        content: { ...content, ...(operation.operation === "revert" && overwrite) },
      },
    ],
  });
}

/** The effect ends its load when it sees the cancellation. */
function untilLoadEnds(
  attempt: Attempt<Overwriting>,
  overwrite: Overwrite,
  cancelledAtMs: number,
): Step {
  const { atMs, results } = attempt;
  const result = results.get("write");
  if (result?.error?.cause instanceof UnchangedError && results.has("overwrite"))
    return endUnchanged(attempt, "it was cancelled", "cancelled");
  const leftMs = CANCEL_LIMIT_MS - Math.abs(atMs - cancelledAtMs);
  if (result !== undefined || leftMs <= 0)
    return end(attempt, "failed", "it was cancelled", "cancelled");
  const step = write(attempt, overwrite);
  if (step.kind === "change") return step;
  return { ...step, wakeInMs: Math.min(leftMs, step.wakeInMs ?? leftMs) };
}

/** The content is as it was, so its scheduled backups go on. */
function endUnchanged(attempt: Attempt<Overwriting>, problem: string, reason?: "cancelled"): Step {
  const { formerContent, overwrite: _overwrite, ...operation } = attempt.operation;
  const { content: _content, ...volume } = attempt.data.volume;
  return {
    ...end({ ...attempt, operation }, "failed", problem, reason),
    volumes: [{ ...volume, ...(formerContent && { content: formerContent }) }],
  };
}

function mayWrite({ data, operation, view }: Attempt<Overwriting>): boolean {
  const { taskId } = operation.access;
  return taskId === undefined || writingMembers(view, data).some(({ task }) => task.id === taskId);
}

function untilStarted(attempt: Attempt<Overwriting>): Step | undefined {
  const { data, operation, view } = attempt;
  const stopped = operation.access.taskId === undefined ? servicesOnShare(view, data.source) : [];
  const waiting = stopped.find(
    (service) =>
      !isJob(service.frame) &&
      service.schedule === undefined &&
      mountOf(view, service, data.source) !== undefined &&
      view.tasksOfService(service.id).some(({ desired }) => shouldRun(desired)) &&
      readyMembers(view, { ...data, service }).length === 0,
  );
  return (
    waiting &&
    (waitUpTo(attempt, "start", START_LIMIT_MS, "starting the services") ??
      fail(`service ${serviceName(waiting.frame)} has no ready task`))
  );
}
