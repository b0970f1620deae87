/**
 * Whether a backup that was taken with the present policy has been restored. Until one has, each new backup is
 * verified at once. Such an automatic verification makes way for any other operation, and begins again afterwards.
 */
import type { BackupPolicy } from "../../../../../../shared/model/backup-policy.js";
import { formatHash, stableHash } from "../../../../../../shared/model/stable-hash.js";
import type {
  BackupLog,
  FirstVerification,
  Snapshot,
} from "../../../../../../shared/records/backups.js";
import type {
  DistributedBackup,
  EndedOperation,
  LocalBackup,
  Verification,
  VolumeOperation,
} from "../../../../../../shared/records/volume-operation.js";
import {
  backupLogOf,
  policyOf,
  repositoryFacts,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { FIRST_RETRY_MS, lastFailure } from "./failures.js";
import { newestBackup } from "./log-limits.js";

/** The planner asks after every commit, and the commands of a policy can be long. */
const hashes = new WeakMap<BackupPolicy, string>();

/** It changes with any setting of the volumes' policies, and with the address of the repository. */
export function hashPolicies(view: StoreView, keys: readonly string[]): string {
  const policies = keys.map((key) => {
    const { policy } = policyOf(view, key) ?? {};
    if (policy === undefined) return "";
    return hashes.getOrInsertComputed(policy, () => formatHash(stableHash(policy)));
  });
  return formatHash(stableHash([repositoryFacts(view).settings?.repository ?? "", ...policies]));
}

export function havePoliciesChanged(view: StoreView, operation: VolumeOperation): boolean {
  return operation.policies !== hashPolicies(view, operation.volumes);
}

/** Undefined until a backup has been taken with the present policy. */
export function firstVerificationOf(view: StoreView, key: string): FirstVerification | undefined {
  const { firstVerification, snapshots } = backupLogOf(view, key);
  if (firstVerification?.policy !== hashPolicies(view, [key])) return undefined;
  const { atMs = -Infinity } = newestBackup(snapshots) ?? {};
  return atMs >= firstVerification.sinceMs ? firstVerification : undefined;
}

/** Infinity if no automatic verification is to come. */
export function firstVerificationMs(view: StoreView, key: string): number {
  const { state } = firstVerificationOf(view, key) ?? {};
  if (state === "due") return 0;
  if (state !== "retry") return Infinity;
  const failure = lastFailure(backupLogOf(view, key), "verify");
  return failure === undefined ? 0 : failure.endedAtMs + FIRST_RETRY_MS;
}

/** The log of a volume whose backup the operation has just stored. */
export function afterBackup(
  view: StoreView,
  operation: DistributedBackup | LocalBackup,
  key: string,
): BackupLog {
  const log = backupLogOf(view, key);
  const { momentMs } = operation;
  const former = firstVerificationOf(view, key);
  if (former?.state === "passed" || momentMs === undefined || havePoliciesChanged(view, operation))
    return log;
  const policy = hashPolicies(view, [key]);
  const sinceMs = former?.sinceMs ?? momentMs;
  return { ...log, firstVerification: { policy, sinceMs, state: "due" } };
}

/** The log of a volume whose snapshot the operation has just verified, at a user's request or not. */
export function afterVerdict(
  view: StoreView,
  operation: Verification,
  key: string,
  { atMs, check = "failed" }: Snapshot,
): BackupLog {
  const log = backupLogOf(view, key);
  const former = firstVerificationOf(view, key);
  if (former === undefined || former.state === "passed") return log;
  if (atMs < former.sinceMs || havePoliciesChanged(view, operation)) return log;
  return { ...log, firstVerification: { ...former, state: check } };
}

/** An automatic verification that has ended without a verdict is tried once more, unless a user has cancelled it. */
export function afterAutomaticFailure(log: BackupLog, reason: EndedOperation["reason"]): BackupLog {
  const { firstVerification: former } = log;
  if (former === undefined || former.state === "passed") return log;
  const isRetried = former.state === "due" && reason !== "cancelled" && reason !== "check";
  return { ...log, firstVerification: { ...former, state: isRetried ? "retry" : "failed" } };
}
