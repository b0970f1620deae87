/** Begins the backups and verifications that are due. After an outage, each kind runs once. */
import { backOffMs } from "../../../../../../shared/core/back-off.js";
import { PairCache } from "../../../../../../shared/core/pair-cache.js";
import { HOUR_MS, MINUTE_MS, SECOND_MS } from "../../../../../../shared/core/time.js";
import { CLUSTER_BACKUP } from "../../../../../../shared/model/backup.js";
import type { BackupPolicy } from "../../../../../../shared/model/backup-policy.js";
import { type Cron, nextTimeMs } from "../../../../../../shared/model/cron.js";
import {
  canonicalText,
  formatHash,
  stableHash,
} from "../../../../../../shared/model/stable-hash.js";
import type { BackupLog } from "../../../../../../shared/records/backups.js";
import type {
  Listing,
  LocalBackup,
  Verification,
} from "../../../../../../shared/records/volume-operation.js";
import { mayBeOutdated } from "../../../../../scheduling/volumes/core/lookup/awaited-nodes.js";
import {
  backupLogOf,
  operationOf,
  type OwnedPolicy,
  policyOf,
  repositoryFacts,
  volumesNamed,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { groupOf } from "../../../records/core/volume-group.js";
import { FIRST_RETRY_MS, isLasting, lastFailure } from "../backup-log/failures.js";
import { firstVerificationMs, hashPolicies } from "../backup-log/first-verification.js";
import { awaitsListing, inPresentEpoch } from "../backup-log/listing.js";
import { newestBackup } from "../backup-log/log-limits.js";
import { slotsOf, volumeOf } from "../copies.js";
import { resticRefusal, stopLimitOf } from "../nodes/choose-node.js";
import { initialFields, membersOf } from "../request.js";
import { change, type Step, type VolumePlanningInput } from "../step.js";

/** A scheduled backup that has failed is tried again after these times. */
const RETRIES_MS = [FIRST_RETRY_MS, 30 * MINUTE_MS];
/** A backup is overdue once its time, its retries and its usual duration have passed. */
const OVERDUE_AFTER_MS = HOUR_MS;

const LISTING_RETRY = { firstMs: MINUTE_MS, limitMs: HOUR_MS };

const WAIT_FOR_GROUP: Step = { kind: "wait", name: "group", wakeInMs: SECOND_MS };

type Plan = NonNullable<BackupLog["plan"]>;

export function nextBackupMs(
  { history, plan }: BackupLog,
  { schedule }: BackupPolicy,
): number | undefined {
  if (plan === undefined || schedule === undefined) return undefined;
  const regularMs = nextTimeMs(schedule, plan.backupAfterMs);
  const tries = history.filter(
    ({ operation, startedAtMs }) => operation === "backup" && startedAtMs >= plan.backupAfterMs,
  );
  const [last] = tries;
  const retryMs = RETRIES_MS[tries.length - 1];
  if (last?.result !== "failed" || last.by !== "schedule" || retryMs === undefined)
    return regularMs;
  return Math.min(regularMs ?? Infinity, last.endedAtMs + retryMs);
}

/** A scheduled verification that ended without a verdict is tried once more. */
function nextVerificationMs(log: BackupLog, { verify }: BackupPolicy): number {
  if (log.plan === undefined || verify === undefined || log.snapshots.length === 0) return Infinity;
  const regularMs = dueAfter(verify, log.plan.verifyAfterMs);
  const failure = lastFailure(log, "verify");
  if (failure === undefined || failure.reason === "cancelled" || isLasting(failure))
    return regularMs;
  return Math.min(regularMs, failure.endedAtMs + FIRST_RETRY_MS);
}

/** The leader looks for overdue backups every few seconds, and evaluating a schedule is slow. */
const dueTimes = new PairCache<BackupLog, Cron, number>();

/** Whether a backup that the schedule asked for has not succeeded. */
export function isOverdue(log: BackupLog, { schedule }: BackupPolicy, atMs: number): boolean {
  const { history, lastGoodMs = 0, plan } = log;
  if (plan === undefined || schedule === undefined) return false;
  const last = history.find(
    (entry) => entry.operation === "backup" && entry.result === "completed",
  );
  const usualMs = last === undefined ? 0 : last.endedAtMs - last.startedAtMs;
  const dueMs = dueTimes.get(log, schedule, () =>
    dueAfter(schedule, Math.max(lastGoodMs, plan.sinceMs)),
  );
  return atMs > dueMs + usualMs + OVERDUE_AFTER_MS;
}

/** The removed volume of a former replica has its policy only for a restore: each backup would fail. */
export function policyInEffect(view: StoreView, key: string): OwnedPolicy | undefined {
  const volume = volumeOf(view, key);
  const isGivenUp =
    volume.policy?.distributed === undefined &&
    volume.copies.every(({ role }) => role !== "current") &&
    volumesNamed(view, volume.name).length > 1 &&
    slotsOf(view, [volume]).every(({ slot }) => typeof slot !== "number" && !view.node(slot));
  return isGivenUp ? undefined : policyOf(view, key);
}

export function planSchedule(input: VolumePlanningInput, key: string): Step | undefined {
  const { atMs, view } = input;
  const { plan: former, ...rest } = backupLogOf(view, key);
  const { policy } = policyInEffect(view, key) ?? {};
  if (policy === undefined) return former && change({ logs: [[key, rest]] });
  const log = { ...rest, plan: planOf(former, policy, atMs) };
  if (canonicalText(log.plan) !== canonicalText(former)) return change({ logs: [[key, log]] });
  if (repositoryFacts(view).settings === undefined || operationOf(view, key)) return undefined;
  const listing = key === CLUSTER_BACKUP ? beginListing(input) : undefined;
  if (listing !== undefined || awaitsListing(view)) return listing;
  // A backup of an outdated copy would count as the newest.
  if (groupOf(view, key).some((volume) => mayBeOutdated(view, volume))) return undefined;
  const backupMs = nextBackupMs(log, policy) ?? Infinity;
  const verifyMs = nextVerificationMs(log, policy);
  const firstMs = firstVerificationMs(view, key);
  const wakeInMs = Math.min(backupMs, verifyMs, firstMs) - atMs;
  if (wakeInMs > 0) return { kind: "wait", name: "due", wakeInMs };
  if (Math.min(backupMs, verifyMs) > atMs) {
    const operation = automaticVerification(input, key);
    return operation.volumes.some((member) => operationOf(view, member))
      ? WAIT_FOR_GROUP
      : change({ operation });
  }
  // The kind that has waited longer goes first, or backups without a pause would leave verifications no turn.
  return verifyMs < backupMs ? beginVerification(input, key) : beginBackup(input, key);
}

/** Lets a due verification begin in the transaction that ends its backup, so that the backup's client can follow it. */
export function withVerification(input: VolumePlanningInput, step: Step): Step {
  const { atMs, view } = input;
  if (step.kind !== "change" || step.ended?.operation !== "backup") return step;
  const { ended, logs = [] } = step;
  const due = ended.volumes.find((key) => firstVerificationMs(view, key) === 0);
  if (due === undefined || logs.length === 0) return step;
  const operation = automaticVerification(input, due);
  if (operation.volumes.some((key) => (operationOf(view, key) ?? ended).id !== ended.id))
    return step;
  const linked = logs.map(([key, log]) => {
    const history = log.history.map((entry) =>
      entry.id === ended.id ? { ...entry, verificationId: operation.id } : entry,
    );
    // It also counts for a schedule that has waited for the first backup.
    const { plan } = log;
    const { verify } = policyOf(view, key)?.policy ?? {};
    const isDue = plan !== undefined && dueAfter(verify, plan.verifyAfterMs) <= atMs;
    const served = isDue && { plan: { ...plan, verifyAfterMs: atMs } };
    return [key, { ...log, ...served, history }] as const;
  });
  return { ...step, logs: linked, operation };
}

/** The verification names its backup, because the newest moment of the whole group may be older than the policy. */
function automaticVerification(input: VolumePlanningInput, key: string): Verification {
  const { view } = input;
  const volumes = membersOf(view, { operation: "verify", volumes: [key] });
  const { id: snapshotId = "" } = newestBackup(backupLogOf(view, key).snapshots) ?? {};
  return {
    operation: "verify",
    by: "schedule",
    named: [key],
    volumes,
    snapshotId,
    ...initialFields(input),
    isAutomatic: true,
    policies: hashPolicies(view, volumes),
  };
}

function beginBackup(input: VolumePlanningInput, key: string): Step {
  const { view } = input;
  const members = membersOf(view, { operation: "backup", volumes: [key] });
  const named = [key, ...members.filter((member) => member !== key && isBackupDue(input, member))];
  const volumes = withoutFurtherStops(view, members, named);
  if (volumes.some((member) => operationOf(view, member))) return WAIT_FOR_GROUP;
  return beginDue(input, {
    operation: "backup",
    by: "schedule",
    named,
    volumes,
    ...initialFields(input),
  });
}

function beginVerification(input: VolumePlanningInput, key: string): Step {
  const { view } = input;
  const volumes = membersOf(view, { operation: "verify", volumes: [key] });
  if (volumes.some((member) => operationOf(view, member))) return WAIT_FOR_GROUP;
  return beginDue(input, {
    operation: "verify",
    by: "schedule",
    named: [key],
    volumes,
    ...initialFields(input),
  });
}

/** The operation also counts for the other volumes of the group that are due. */
function beginDue(
  { atMs, view }: VolumePlanningInput,
  operation: LocalBackup | Verification,
): Step {
  const isBackup = operation.operation === "backup";
  const after = isBackup ? "backupAfterMs" : "verifyAfterMs";
  const logs: [key: string, log: BackupLog][] = [];
  for (const member of operation.volumes) {
    const log = backupLogOf(view, member);
    const policy = policyOf(view, member)?.policy;
    const cron = isBackup ? policy?.schedule : policy?.verify;
    if (log.plan !== undefined && dueAfter(cron, log.plan[after]) <= atMs)
      logs.push([member, { ...log, plan: { ...log.plan, [after]: atMs } }]);
  }
  return change({ logs, operation });
}

function isBackupDue({ atMs, view }: VolumePlanningInput, key: string): boolean {
  const { policy } = policyOf(view, key) ?? {};
  return ((policy && nextBackupMs(backupLogOf(view, key), policy)) ?? Infinity) <= atMs;
}

/** An hourly backup of one volume must not stop the service that another's policy stops only at night. */
function withoutFurtherStops(
  view: StoreView,
  members: readonly string[],
  due: readonly string[],
): string[] {
  const stoppedBy = (key: string): readonly string[] =>
    stopLimitOf(view, key) === undefined ? [] : volumeOf(view, key).slots;
  const stopped = new Set(due.flatMap(stoppedBy));
  return members.filter((key) => stoppedBy(key).every((slot) => stopped.has(slot)));
}

/** A restored state lacks the backups that were taken after it. */
function beginListing(input: VolumePlanningInput): Step | undefined {
  const { atMs, view } = input;
  const repository = repositoryFacts(view);
  const [last, ...earlier] = repository.backups.history.filter(
    ({ operation }) => operation === "list" || operation === "set-up",
  );
  const failures = 1 + earlier.filter(({ result }) => result === "failed").length;
  const isRetry =
    last?.by === "schedule" &&
    last.result === "failed" &&
    atMs >= last.endedAtMs + backOffMs(LISTING_RETRY, failures);
  if (!(isRetry || awaitsListing(view)) || view.nodes().every(resticRefusal)) return undefined;
  const operation: Listing = {
    operation: "list",
    by: "schedule",
    volumes: [CLUSTER_BACKUP],
    ...initialFields(input),
  };
  return change({ repository: inPresentEpoch(input), operation });
}

function dueAfter(cron: Cron | undefined, afterMs: number): number {
  return (cron && nextTimeMs(cron, afterMs)) ?? Infinity;
}

/** Times in the future are those of a clock that was wrong, and would put off every backup. */
function planOf(former: Plan | undefined, policy: BackupPolicy, atMs: number): Plan {
  const schedules = formatHash(stableHash({ backup: policy.schedule, verify: policy.verify }));
  const kept = former?.schedules === schedules ? former : undefined;
  const past = (ms = atMs): number => (ms > atMs + HOUR_MS ? atMs : ms);
  return {
    schedules,
    sinceMs: past(kept?.sinceMs),
    backupAfterMs: past(kept?.backupAfterMs),
    verifyAfterMs: past(kept?.verifyAfterMs),
  };
}
