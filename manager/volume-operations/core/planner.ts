/**
 * The planner: from the state, the time and what this leader has done, it derives the next step for a
 * subject. It is asked again after each step and each change. docs/design/volumes.md gives the reasons.
 */
import { ClusterError } from "../../../shared/errors/cluster-error.js";
import { CLUSTER_BACKUP, isBackupOperation } from "../../../shared/model/backup.js";
import { DEFAULT_BACKUP_TIMEOUT_MS } from "../../../shared/model/backup-policy.js";
import { operationNoun } from "../../../shared/model/operation-noun.js";
import type { VolumeOperation } from "../../../shared/records/volume-operation.js";
import { checkEpoch } from "../../operations/core/read-operations.js";
import { checkNotRefused, fail, within } from "../../operations/core/step.js";
import { findRecord } from "../../records/core/read-records.js";
import { epochOf } from "../../store/core/epoch.js";
import { isReadableByManagers, RECORDS_FORMAT } from "../../store/core/manager-formats.js";
import {
  allOperations,
  findDistributed,
  policyOf,
} from "../../volumes/core/lookup/read-volumes.js";
import { end, reasonOfFailure } from "./backup-log/ending.js";
import { hashPolicies, havePoliciesChanged } from "./backup-log/first-verification.js";
import { planListing } from "./backup-log/listing.js";
import { planBackup } from "./backups/back-up.js";
import {
  planArchiveVerification,
  planDumpOfCopy,
  planRestoreBeside,
} from "./backups/restore-beside.js";
import { planKeyRotation } from "./backups/rotate-key.js";
import { planVerification } from "./backups/verify.js";
import { untilConnected } from "./copies.js";
import { planAttempt } from "./distributed/attempt.js";
import { planDistributedBackup } from "./distributed/back-up.js";
import { planHolders } from "./distributed/content.js";
import { planDistributedRestore } from "./distributed/restore.js";
import { chooseNode, firstKey } from "./nodes/choose-node.js";
import { planFailback } from "./replace/failback.js";
import { planHandover } from "./replace/handover.js";
import { planRecovery } from "./replace/recovery.js";
import { planReplacement } from "./replace/replace.js";
import { planSchedule, withVerification } from "./schedules/schedule.js";
import { planArchive } from "./schedules/watch-archive.js";
import { change, retryUntilDone, type Run, type Step, type VolumePlanningInput } from "./step.js";
import { planCopies } from "./steps/clean-up.js";

/** An operation that ends one leader after the other is given up. */
const ATTEMPTS_MAX = 3;
/** All volumes may have the same schedule, and restic uses every core of its node. Their automatic verifications count apart. */
const BACKUPS_AT_ONCE = 4;

const PLANS = {
  operation: planOperation,
  schedule: planSchedule,
  recovery: (input: VolumePlanningInput, key: string) =>
    planRecovery(input, key) ?? planFailback(input, key),
  copies: planCopies,
  holders: planHolders,
  archive: planArchive,
};

/** The id of an operation, or the key of a volume, follows the slash. */
export type Subject = `${keyof typeof PLANS}/${string}`;

export function idOfSubject(subject: Subject): string {
  return subject.slice(subject.indexOf("/") + 1);
}

/** Undefined: there is nothing to do, and the memory of the subject is not needed. */
export function nextStep(input: VolumePlanningInput, subject: Subject): Step | undefined {
  const kind = subject.slice(0, subject.indexOf("/")) as keyof typeof PLANS;
  const step = PLANS[kind](input, idOfSubject(subject));
  if (step?.kind !== "change" || isReadableByManagers(input.view, RECORDS_FORMAT)) return step;
  return { kind: "wait", name: "upgrade" };
}

function planOperation(input: VolumePlanningInput, id: string): Step | undefined {
  const operation = findRecord(input.view, "volume-operation", id)?.facts;
  if (operation === undefined)
    return input.unclosed().includes(id)
      ? retryUntilDone(input, "close", { kind: "close" })
      : undefined;
  try {
    return withVerification(input, advance(input, operation));
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    return end({ ...input, operation }, "failed", error.message, reasonOfFailure(input));
  }
}

function advance(input: VolumePlanningInput, operation: VolumeOperation): Step {
  const { committed, nodeId, operation: kind, volumes } = operation;
  // The backup of the state always contains its own operation.
  const isStateBackup = kind === "backup" && volumes.includes(CLUSTER_BACKUP);
  const isOfEarlierEpoch = operation.epoch !== epochOf(input.view);
  if (isStateBackup && isOfEarlierEpoch) return change({ ended: operation });
  if (operation.isAutomatic && (isOfEarlierEpoch || havePoliciesChanged(input.view, operation)))
    return change({ ended: operation });
  checkEpoch(input.view, operation);
  checkNotRefused(input);
  if (committed && nodeId) return planHandover({ ...input, operation, nodeId }, committed);
  if (!input.results.has("begin")) return begin(input, operation);
  const limit = {
    from: "begin",
    limitMs: limitOf(input, operation),
    what: `the ${operationNoun(kind)}`,
  };
  if (operation.usesRestoredCopy === true && operation.snapshotId === undefined)
    return within(input, limit, () => planDumpOfCopy(input, operation));
  if (operation.access !== undefined) {
    const plan = kind === "backup" ? planDistributedBackup : planDistributedRestore;
    return within(input, limit, () => planAttempt(input, operation, plan));
  }
  if (nodeId === undefined) return begin(input, operation);
  if (needsAccess(input, operation)) fail("its policy has changed");
  const run = { ...input, operation, nodeId };
  return within(run, limit, () => untilConnected(run, nodeId) ?? planKind(run));
}

function planKind(run: Run): Step {
  switch (run.operation.operation) {
    case "backup":
      return planBackup(run);
    case "verify":
      return planVerification(run);
    case "verify-archive":
      return planArchiveVerification(run);
    case "restore-beside":
      return planRestoreBeside(run);
    case "restore":
    case "move":
    case "revert":
      return planReplacement(run);
    case "set-up":
      return run.operation.rotatesKey ? planKeyRotation(run) : planListing(run);
    case "list":
      return planListing(run);
  }
}

/** A new leader first ends the former one's stop. A move goes on with what has been copied. */
function begin(input: VolumePlanningInput, stored: VolumeOperation): Step {
  // No task may start on data that is half overwritten.
  if (stored.overwrite !== undefined) return { kind: "change", name: "begin" };
  const { claimed: _claimed, momentMs: _moment, parts, pruning: _pruning, stop, ...rest } = stored;
  const operation = { ...rest, ...(parts && stored.operation === "move" && { parts }) };
  if (stop !== undefined) return change({ operation: { ...operation, step: "interrupted" } });
  const { attempts = 0 } = operation;
  if (attempts >= ATTEMPTS_MAX)
    fail(`it was interrupted ${ATTEMPTS_MAX} times by a change of leader`);
  const { nodeId: _node, ...unplaced } = operation;
  const place =
    stored.access !== undefined || needsAccess(input, operation)
      ? { access: { failures: [] } }
      : { nodeId: chooseNode(input.view, operation) };
  if (attempts === 0 && (operation.operation === "backup" || operation.isAutomatic)) {
    const running = allOperations(input.view).filter(
      (running) => running.operation === operation.operation && running.attempts,
    );
    if (running.length >= BACKUPS_AT_ONCE) return { kind: "wait", name: "turn" };
  }
  const policies = hashPolicies(input.view, operation.volumes);
  return {
    kind: "change",
    name: "begin",
    operation: { ...unplaced, ...place, policies, attempts: attempts + 1 },
  };
}

/** Whether the operation reads or writes distributed data, which a verification does not. */
function needsAccess({ view }: VolumePlanningInput, operation: VolumeOperation): boolean {
  const kinds = ["backup", "restore", "revert"];
  return (
    kinds.includes(operation.operation) && findDistributed(view, firstKey(operation)) !== undefined
  );
}

function limitOf({ view }: VolumePlanningInput, operation: VolumeOperation): number {
  if (!isBackupOperation(operation.operation) && !operation.access) return Infinity;
  const limits = operation.volumes
    .map((key) => policyOf(view, key)?.policy.timeoutMs)
    .filter((timeoutMs) => timeoutMs !== undefined);
  return limits.length === 0 ? DEFAULT_BACKUP_TIMEOUT_MS : Math.max(...limits);
}
