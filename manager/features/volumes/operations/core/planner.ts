/**
 * The planner: from the state, the time and what this leader has done, it derives the next step for a
 * subject. It is asked again after each step and each change. docs/design/volumes.md gives the reasons.
 */
import { ClusterError } from "../../../../../shared/errors/cluster-error.js";
import { CLUSTER_BACKUP, isBackupOperation } from "../../../../../shared/model/backup.js";
import { DEFAULT_BACKUP_TIMEOUT_MS } from "../../../../../shared/model/backup-policy.js";
import { operationNoun } from "../../../../../shared/model/operation-noun.js";
import type { VolumeOperation } from "../../../../../shared/records/volume-operation.js";
import { checkEpoch } from "../../../../leader/operations/core/read-operations.js";
import { checkNotRefused, fail, within } from "../../../../leader/operations/core/step.js";
import { policyOf } from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import {
  type Distributed,
  isAutomatic,
  isCommitted,
  isDistributed,
  isRecovery,
} from "../../../../scheduling/volumes/core/model/operation-kinds.js";
import { epochOf } from "../../../../store/core/epoch.js";
import { isReadableByManagers, RECORDS_FORMAT } from "../../../../store/core/manager-formats.js";
import { findRecord } from "../../../../store/records/core/read-records.js";
import { end, reasonOfFailure } from "./backup-log/ending.js";
import { havePoliciesChanged } from "./backup-log/first-verification.js";
import { planListing, planSetUp } from "./backup-log/listing.js";
import { planBackup } from "./backups/back-up.js";
import {
  needsDumpOfCopy,
  planArchiveVerification,
  planDumpOfCopy,
  planRestoreBeside,
} from "./backups/restore-beside.js";
import { planKeyRotation } from "./backups/rotate-key.js";
import { planVerification } from "./backups/verify.js";
import { asDistributed, begin } from "./begin.js";
import { untilConnected } from "./copies.js";
import { planAttempt } from "./distributed/attempt.js";
import { planDistributedBackup } from "./distributed/back-up.js";
import { planHolders } from "./distributed/content.js";
import { planDistributedRestore } from "./distributed/restore.js";
import { planSchedule, withVerification } from "./due-backups/schedule.js";
import { planArchive } from "./due-backups/watch-archive.js";
import { planFailback } from "./replace/failback.js";
import { planHandover } from "./replace/handover.js";
import { planRecovery } from "./replace/recovery.js";
import { planReplacement } from "./replace/replace.js";
import { planConversion } from "./standbys/convert.js";
import { planSnapshots } from "./standbys/drop-snapshots.js";
import { planStandby } from "./standbys/plan-standby.js";
import { planSwitchover } from "./standbys/switchover.js";
import { change, retryUntilDone, type Run, type Step, type VolumePlanningInput } from "./step.js";
import { planCopies } from "./steps/clean-up.js";

const PLANS = {
  operation: planOperation,
  schedule: planSchedule,
  recovery: (input: VolumePlanningInput, key: string) =>
    planRecovery(input, key) ?? planFailback(input, key),
  copies: planCopies,
  holders: planHolders,
  archive: planArchive,
  standby: planStandby,
  conversion: planConversion,
  snapshots: planSnapshots,
  switchover: planSwitchover,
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
  const { nodeId, operation: kind, volumes } = operation;
  // The backup of the state always contains its own operation.
  const isStateBackup = kind === "backup" && volumes.includes(CLUSTER_BACKUP);
  const isOfEarlierEpoch = operation.epoch !== epochOf(input.view);
  if (isStateBackup && isOfEarlierEpoch) return change({ ended: operation });
  if (isAutomatic(operation) && (isOfEarlierEpoch || havePoliciesChanged(input.view, operation)))
    return change({ ended: operation });
  checkEpoch(input.view, operation);
  checkNotRefused(input);
  if (isCommitted(operation))
    return planHandover({ ...input, operation, nodeId: operation.nodeId });
  if (!input.results.has("begin")) return begin(input, operation);
  const limit = {
    from: "begin",
    limitMs: limitOf(input, operation),
    what: `the ${operationNoun(kind)}`,
  };
  if (operation.operation === "restore" && !isRecovery(operation) && needsDumpOfCopy(operation))
    return within(input, limit, () => planDumpOfCopy(input, operation));
  if (isDistributed(operation))
    return within(input, limit, () => planDistributed(input, operation));
  if (nodeId === undefined) return begin(input, operation);
  if (asDistributed(input.view, operation) !== undefined) fail("its policy has changed");
  const run = { ...input, operation, nodeId };
  return within(run, limit, () => untilConnected(run, nodeId) ?? planOnNode(run));
}

function planDistributed(input: VolumePlanningInput, operation: Distributed): Step {
  return operation.operation === "backup"
    ? planAttempt(input, operation, planDistributedBackup)
    : planAttempt(input, operation, planDistributedRestore);
}

function planOnNode({ operation, ...run }: Run<Exclude<VolumeOperation, Distributed>>): Step {
  switch (operation.operation) {
    case "backup":
      return planBackup({ ...run, operation });
    case "verify":
      return planVerification({ ...run, operation });
    case "verify-archive":
      return planArchiveVerification({ ...run, operation });
    case "restore-beside":
      return planRestoreBeside({ ...run, operation });
    case "restore":
    case "move":
    case "revert":
      return planReplacement({ ...run, operation });
    case "set-up":
      return operation.rotatesKey
        ? planKeyRotation({ ...run, operation })
        : planSetUp({ ...run, operation });
    case "list":
      return planListing({ ...run, operation });
  }
}

function limitOf({ view }: VolumePlanningInput, operation: VolumeOperation): number {
  if (!isBackupOperation(operation.operation) && !isDistributed(operation)) return Infinity;
  const limits = operation.volumes
    .map((key) => policyOf(view, key)?.policy.timeoutMs)
    .filter((timeoutMs) => timeoutMs !== undefined);
  return limits.length === 0 ? DEFAULT_BACKUP_TIMEOUT_MS : Math.max(...limits);
}
