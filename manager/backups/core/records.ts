/** The changes of a record: an operation begins or ends, and the schedule decides which one begins. */
import { HOUR_MS, MINUTE_MS } from "../../../shared/core/time.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import type {
  BackupOperation,
  BackupPlan,
  BackupRecord,
  BackupRequest,
  BackupRun,
  EndedRun,
} from "../../../shared/model/backup.js";
import type { BackupPolicy } from "../../../shared/model/backup-policy.js";
import { nextTimeMs } from "../../../shared/model/cron.js";
import { formatHash, stableHash } from "../../../shared/model/stable-hash.js";
import { isSuperseded } from "../../orchestration/orchestrator/core/volume-backups.js";
import type { StoreView } from "../../store/core/view.js";
import { type OwnedPolicy, policyOf, repositorySettings } from "./policies.js";

const HISTORY_MAX = 20;
const MESSAGE_LENGTH_MAX = 1_000;
/** A scheduled backup that has failed is tried again after these times. */
const RETRIES_MS = [5 * MINUTE_MS, 30 * MINUTE_MS];
/** A backup is overdue once its time, its retries and its usual duration have passed. */
const OVERDUE_AFTER_MS = HOUR_MS;
/** Long enough for users to read why an operation failed that has left nothing else. */
const UNUSED_RECORD_MS = HOUR_MS;

export function recordOf(view: StoreView, id: string): BackupRecord {
  const epoch = view.cluster()?.epoch ?? 0;
  const times = { version: 0, createdAtMs: 0, updatedAtMs: 0 };
  const lists = { history: [], cleanups: [], superseded: [], snapshots: [], incomplete: [] };
  return view.backup(id) ?? { id, epoch, ...times, ...lists };
}

/** @throws FailedPreconditionError another operation runs */
export function withRun(record: BackupRecord, request: BackupRequest): BackupRecord {
  const { id, run } = record;
  if (run === undefined) return { ...record, run: { ...request, attempts: 0, step: "waiting" } };
  throw new FailedPreconditionError(
    `a ${run.operation} of ${id} is running (${run.step}): wait for it, or end it with \`skep backup cancel ${id}\``,
  );
}

export function withEnd(
  { run, ...record }: BackupRecord,
  { endedAtMs, message, result }: Pick<EndedRun, "endedAtMs" | "message" | "result">,
): BackupRecord {
  if (run === undefined) return record;
  const { by, id, operation, startedAtMs } = run;
  // Whatever ends a restore late, such as a cancellation, the user must learn that the volume is replaced.
  const text =
    result === "failed" && run.restored ? describeRestored(run.restored, message) : message;
  const outcome = { endedAtMs, result, message: text.slice(0, MESSAGE_LENGTH_MAX) };
  const all = [{ id, operation, by, startedAtMs, ...outcome }, ...record.history];
  // The last result of a weekly verification outlasts the hourly backups.
  const isLastOfKind = (one: EndedRun): boolean =>
    all.find((other) => other.operation === one.operation) === one;
  return { ...record, history: all.filter((one, at) => at < HISTORY_MAX || isLastOfKind(one)) };
}

/** A restore that has replaced the volume, and whose services have not been seen to run. */
export function describeRestored(
  { former, message }: Omit<NonNullable<BackupRun["restored"]>, "sequence">,
  problem: string,
): string {
  const kept = former === undefined ? "" : `; the former content is in the volume ${former}`;
  return `${message}, but ${problem}${kept}`;
}

export function nextBackupMs(
  { history, plan }: BackupRecord,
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

/** Whether a backup that the schedule asked for has not succeeded. */
export function isOverdue(record: BackupRecord, { schedule }: BackupPolicy, atMs: number): boolean {
  const { history, lastGoodMs = 0, plan } = record;
  if (plan === undefined || schedule === undefined) return false;
  const last = history.find((one) => one.operation === "backup" && one.result === "completed");
  const usualMs = last === undefined ? 0 : last.endedAtMs - last.startedAtMs;
  const dueMs = nextTimeMs(schedule, Math.max(lastGoodMs, plan.sinceMs)) ?? Infinity;
  return atMs > dueMs + usualMs + OVERDUE_AFTER_MS;
}

export interface RecordPlan {
  /** Undefined: the record is not needed. */
  readonly record: BackupRecord | undefined;
  readonly wakeInMs?: number;
}

export interface PlanInput {
  readonly atMs: number;
  readonly runId: string;
  /** How long this leader has seen the volume's content out of reach; undefined if it is not. */
  readonly lostForMs: number | undefined;
}

/** Follows the policy, and begins the operation that is due. After an outage each kind runs once. */
export function planRecord(view: StoreView, id: string, input: PlanInput): RecordPlan {
  const { atMs } = input;
  const owned = policyOf(view, id);
  const { plan: former, ...stored } = inPresentEpoch(view, recordOf(view, id), atMs);
  const superseded = stored.superseded.filter(({ nodeId }) => {
    const node = view.node(nodeId);
    if (stored.cleanups.some((one) => one.nodeId === nodeId && one.putBack)) return true;
    // A node whose engine has not answered yet reports no volumes.
    return (
      node !== undefined && (node.description?.Volumes === undefined || isSuperseded(stored, node))
    );
  });
  const record = { ...stored, superseded };
  if (owned === undefined) {
    const { cleanups, run, snapshots, updatedAtMs } = record;
    if (run !== undefined || cleanups.length + snapshots.length + superseded.length > 0)
      return { record };
    const wakeInMs = record.history.length === 0 ? 0 : updatedAtMs + UNUSED_RECORD_MS - atMs;
    return wakeInMs > 0 ? { record, wakeInMs } : { record: undefined };
  }
  const planned = { ...record, plan: planOf(former, owned, atMs) };
  if (record.run !== undefined || repositorySettings(view) === undefined)
    return { record: planned };
  return beginDue(planned, owned.policy, input);
}

/** The state may be that of a backup: its restore must not be repeated, nor its volumes removed. */
function inPresentEpoch(view: StoreView, record: BackupRecord, endedAtMs: number): BackupRecord {
  const epoch = view.cluster()?.epoch ?? 0;
  if (record.epoch === epoch) return record;
  const message = "the cluster was restored, or lost its quorum, before the result was known";
  const { run, ...idle } = record;
  // The backup of the state always contains its own run.
  const isOwn = run?.operation === "backup" && record.settings !== undefined;
  const ended = isOwn ? idle : withEnd(record, { endedAtMs, result: "failed", message });
  return { ...ended, epoch, cleanups: [] };
}

/** Times in the future are those of a clock that was wrong, and would put off every backup. */
function planOf(
  former: BackupPlan | undefined,
  { policy, service }: OwnedPolicy,
  atMs: number,
): BackupPlan {
  const schedules = formatHash(stableHash({ backup: policy.schedule, verify: policy.verify }));
  const kept = former?.schedules === schedules ? former : undefined;
  const past = (ms = atMs): number => (ms > atMs + HOUR_MS ? atMs : ms);
  return {
    ...(service && { serviceId: service.id }),
    schedules,
    sinceMs: past(kept?.sinceMs),
    backupAfterMs: past(kept?.backupAfterMs),
    verifyAfterMs: past(kept?.verifyAfterMs),
  };
}

function beginDue(
  record: BackupRecord & { readonly plan: BackupPlan },
  policy: BackupPolicy,
  { atMs, lostForMs, runId }: PlanInput,
): RecordPlan {
  const { plan } = record;
  const { recoverAfterMs = Infinity, schedule, verify } = policy;
  const begin = (operation: BackupOperation, times: Partial<BackupPlan>): RecordPlan => {
    const by = operation === "restore" ? "recovery" : "schedule";
    const request = { id: runId, operation, by, startedAtMs: atMs } as const;
    return { record: withRun({ ...record, plan: { ...plan, ...times } }, request) };
  };
  const canRecover = lostForMs !== undefined && record.lastGoodMs !== undefined;
  const recoverInMs = canRecover ? recoverAfterMs - lostForMs : Infinity;
  if (recoverInMs <= 0) return begin("restore", {});
  const backupInMs = (nextBackupMs(record, policy) ?? Infinity) - atMs;
  const verifyInMs = ((verify && nextTimeMs(verify, plan.verifyAfterMs)) ?? Infinity) - atMs;
  const hasBackup = record.snapshots.length > 0;
  // The one that has waited longer goes first, or backups without a pause would leave no turn.
  if (verifyInMs <= 0 && verifyInMs < backupInMs && hasBackup)
    return begin("verify", { verifyAfterMs: atMs });
  if (backupInMs <= 0) {
    const isRetry = ((schedule && nextTimeMs(schedule, plan.backupAfterMs)) ?? Infinity) > atMs;
    return begin("backup", isRetry ? {} : { backupAfterMs: atMs });
  }
  const wakeInMs = Math.min(recoverInMs, backupInMs, hasBackup ? verifyInMs : Infinity);
  return wakeInMs === Infinity ? { record } : { record, wakeInMs };
}
