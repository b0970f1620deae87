/**
 * Backs up a group. The services wait for the last pass of a copy on their own disk, and not for the
 * upload. A pooled volume is read from a snapshot, and stops nothing. One volume's failed upload fails the operation, but does not keep the others from theirs.
 */
import { SECOND_MS } from "../../../../../../shared/core/time.js";
import { CLUSTER_BACKUP } from "../../../../../../shared/model/backup.js";
import type { LocalBackup } from "../../../../../../shared/records/volume-operation.js";
import { fail, firstStep } from "../../../../../leader/operations/core/step.js";
import {
  backupLogOf,
  policyOf,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { currentCopy } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import type { Upload } from "../../../backups/core/transfers.js";
import { end, reasonOfFailure } from "../backup-log/ending.js";
import { listRepository } from "../backup-log/listing.js";
import { claimPruning, prune, pruningProblem } from "../backup-log/retention.js";
import { copyOfPart, requireHome, volumeOf } from "../copies.js";
import { readsSnapshot, stopLimitOf } from "../nodes/choose-node.js";
import { attempt, change, changeOnce, describeError, type Run, type Step } from "../step.js";
import { takeSnapshot } from "../steps/clones.js";
import {
  checkParts,
  copyParts,
  isCopiedByRsync,
  planParts,
  type RunWithParts,
  type Source,
} from "../steps/parts.js";
import { released, whileStopped } from "../steps/stop.js";

export function planBackup(run: Run<LocalBackup>): Step {
  const { operation, view } = run;
  const { momentMs, parts, pruning, volumes } = operation;
  if (pruning !== undefined) return prune(run, pruning) ?? conclude(run);
  if (volumes.some((key) => !policyOf(view, key))) fail("its policy was removed");
  const stopped = volumes.filter((key) => stopLimitOf(view, key) !== undefined);
  const choose = (): Source[] => [
    ...stopped.map((key) => ({ key })),
    ...volumes
      .filter((key) => readsSnapshot(view, key))
      .map((key): Source => ({ key, via: "snapshot" })),
  ];
  if (parts === undefined) return untilRepositoryAnswers(run, stopped) ?? planParts(run, choose);
  const planned = { ...run, parts };
  return momentMs === undefined ? prepare(planned, stopped) : store(planned, momentMs);
}

/** No service is stopped for a repository that does not answer. */
function untilRepositoryAnswers(run: Run, stopped: readonly string[]): Step | undefined {
  return stopped.length > 0 ? listRepository(run, "list") : undefined;
}

function prepare(run: RunWithParts<LocalBackup>, stopped: readonly string[]): Step {
  checkParts(run);
  return (
    untilRepositoryAnswers(run, stopped) ??
    copyParts(run) ??
    change({ operation: { ...run.operation, momentMs: newMomentMs(run) } })
  );
}

function store(run: RunWithParts<LocalBackup>, momentMs: number): Step {
  const { operation, parts, view } = run;
  const { volumes } = operation;
  const hasPart = (key: string): boolean => parts.some((part) => part.key === key);
  // A dump needs a running task, so it precedes the stop.
  const dumped = volumes.filter(
    (key) => !hasPart(key) && policyOf(view, key)?.policy.dump !== undefined,
  );
  const step =
    firstStep(dumped, (key) => upload(run, key, momentMs)) ??
    copyWhileStopped(run) ??
    takeSnapshot(run) ??
    firstStep(volumes, (key) => upload(run, key, momentMs));
  if (step !== undefined) return step;
  const stored = volumes.filter((key) => failureOf(run, key) === undefined);
  if (stored.length === 0) return conclude(run);
  return listRepository(run, "stored") ?? claimPruning(run, stored);
}

/** A whole second at which none of the volumes has a backup. */
export function newMomentMs({
  atMs,
  operation,
  view,
}: Pick<Run, "atMs" | "operation" | "view">): number {
  const taken = new Set(
    operation.volumes.flatMap((key) =>
      backupLogOf(view, key).snapshots.map((snapshot) => snapshot.atMs),
    ),
  );
  let momentMs = atMs - (atMs % SECOND_MS);
  while (taken.has(momentMs)) momentMs += SECOND_MS;
  return momentMs;
}

function copyWhileStopped(run: RunWithParts<LocalBackup>): Step | undefined {
  const { operation, results, view } = run;
  const parts = run.parts.filter(isCopiedByRsync);
  if (parts.length === 0 || results.has("copied")) return undefined;
  checkParts(run);
  const limitsMs = parts.map(({ key }) => stopLimitOf(view, key) ?? fail("its policy has changed"));
  const uploading = { ...released(operation), step: "uploading" };
  // The snapshot of the rest of the group is taken during the stop, so that the backups are of one moment.
  return whileStopped(
    { ...run, parts },
    Math.min(...limitsMs),
    () => takeSnapshot(run) ?? { kind: "change", name: "copied", operation: uploading },
  );
}

function upload(run: RunWithParts<LocalBackup>, key: string, atMs: number): Step | undefined {
  const { nodeId, operation, results } = run;
  const name = `upload ${key}`;
  if (!results.has(name)) {
    // An operator can set the schedule that has taken this volume along.
    const isByOperator =
      operation.isByOperator === true ||
      (operation.by === "schedule" && !operation.named.includes(key));
    return attempt(run, name, {
      kind: "upload",
      nodeId,
      upload: { key, atMs, isByOperator, ...contentOf(run, key) },
    });
  }
  return rejectIncomplete(run, key, name);
}

/** @param name the name of the upload's step */
export function rejectIncomplete(run: Run, key: string, name: string): Step | undefined {
  const { results, view } = run;
  const { uploaded } = results.get(name) ?? {};
  if (uploaded?.incomplete === undefined) return undefined;
  const log = backupLogOf(view, key);
  return changeOnce(run, `reject ${name}`, () => ({
    logs: [[key, { ...log, incomplete: [...log.incomplete, uploaded.id] }]],
  }));
}

function contentOf(
  { nodeId, parts, view }: RunWithParts<LocalBackup>,
  key: string,
): Pick<Upload, "lineage" | "source"> {
  if (key === CLUSTER_BACKUP) return { source: { content: "state" }, lineage: "" };
  const part = parts.find((part) => part.key === key);
  if (part !== undefined) {
    const { lineage, name } = copyOfPart(view, part);
    return { source: { content: "files", name }, lineage };
  }
  if (stopLimitOf(view, key) !== undefined) fail("its policy has changed");
  const volume = volumeOf(view, key);
  if (requireHome(view, volume).id !== nodeId)
    fail(`volume ${key} is on another node than its group`);
  const hasDump = policyOf(view, key)?.policy.dump !== undefined;
  return {
    source: hasDump ? { content: "dump" } : { content: "files", name: volume.name },
    lineage: currentCopy(volume)?.lineage ?? "",
  };
}

function failureOf({ nodeId, results, view }: Run, key: string): string | undefined {
  const { error, uploaded } = results.get(`upload ${key}`) ?? {};
  return error ? describeError(error, view.node(nodeId)) : uploaded?.incomplete;
}

function conclude(run: Run): Step {
  const failed = run.operation.volumes.find((key) => failureOf(run, key) !== undefined);
  const problem = pruningProblem(run);
  const others =
    failed === undefined
      ? ""
      : `, but that of ${failed} has failed: ${failureOf(run, failed) ?? ""}`;
  const warning = problem === undefined ? "" : `; old backups stay until the next one: ${problem}`;
  const messageOf = (key: string): string => {
    const { id = "" } = run.results.get(`upload ${key}`)?.uploaded ?? {};
    return failureOf(run, key) ?? `backup ${id} is stored${others}${warning}`;
  };
  return end(run, failed === undefined ? "completed" : "failed", messageOf, reasonOfFailure(run));
}
