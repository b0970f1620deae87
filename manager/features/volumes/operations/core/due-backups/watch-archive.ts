/** Asks the primary of replicated data for the state of its archive, stores each change, and has the archive verified. */
import { DAY_MS, MINUTE_MS, SECOND_MS } from "../../../../../../shared/core/time.js";
import type { BackupPolicy } from "../../../../../../shared/model/backup-policy.js";
import { nextTimeMs } from "../../../../../../shared/model/cron.js";
import { canonicalText } from "../../../../../../shared/model/stable-hash.js";
import type { Archive, BackupLog } from "../../../../../../shared/records/backups.js";
import type { ArchiveVerification } from "../../../../../../shared/records/volume-operation.js";
import {
  backupLogOf,
  type DistributedData,
  findDistributed,
  operationOf,
  policyOf,
  repositoryFacts,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { FIRST_RETRY_MS, isLasting } from "../backup-log/failures.js";
import { hashPolicies } from "../backup-log/first-verification.js";
import { openSpan } from "../backups/archive-spans.js";
import { planIdentity } from "../distributed/content.js";
import { writingMembers } from "../nodes/distributed-access.js";
import { initialFields } from "../request.js";
import { change, type Step, type VolumePlanningInput } from "../step.js";

const POLL_MS = MINUTE_MS;
/** A user waits for the first span, or for the end of a problem. */
const UNSETTLED_POLL_MS = 5 * SECOND_MS;

export function planArchive(input: VolumePlanningInput, key: string): Step | undefined {
  const { view } = input;
  const data = findDistributed(view, key);
  const { policy } = policyOf(view, key) ?? {};
  if (data === undefined || policy?.archive === undefined) {
    const { archive, ...log } = backupLogOf(view, key);
    return archive && change({ logs: [[key, log]] });
  }
  const [primary] = writingMembers(view, data);
  if (primary === undefined) return { kind: "wait", name: "primary" };
  const { node, task } = primary;
  // A new primary is asked at once, and a call to the former one is aborted.
  const name = `read ${task.id}`;
  const read: Step = {
    kind: "effect",
    name,
    effect: { kind: "read-archive", nodeId: node.id, member: { key, taskId: task.id } },
  };
  const result = input.results.get(name);
  if (result === undefined) return read;
  const isOutdated = [...input.results.values()].some(({ endedMs }) => endedMs > result.endedMs);
  if (isOutdated) return read;
  const { archive: stored } = data.volume.backups;
  const reported = result.error ? withProblem(stored, result.error.message) : result.archive;
  if (canonicalText(reported) !== canonicalText(stored)) return storeReport(data, reported);

  const isSettled = stored === undefined || (openSpan(stored) && stored.problem === undefined);
  const wakeInMs = result.endedMs + (isSettled ? POLL_MS : UNSETTLED_POLL_MS) - input.nowMs;
  if (wakeInMs <= 0) return read;
  return (
    (result.archive && planIdentity(view, data, result.archive.database)) ??
    beginVerification(input, data, policy) ?? { kind: "wait", name: "poll", wakeInMs }
  );
}

function withProblem(archive: Archive | undefined, problem: string): Archive | undefined {
  return archive && { ...archive, problem };
}

function storeReport(data: DistributedData, archive: Archive | undefined): Step {
  const { archive: _former, ...log } = data.volume.backups;
  return change({ logs: [[data.volume.key, { ...log, ...(archive && { archive }) }]] });
}

function beginVerification(
  input: VolumePlanningInput,
  { volume: { backups, key } }: DistributedData,
  policy: BackupPolicy,
): Step | undefined {
  const { atMs, view } = input;
  if (repositoryFacts(view).settings === undefined || operationOf(view, key)) return undefined;
  if (nextVerificationMs(backups, policy) > atMs) return undefined;
  const operation: ArchiveVerification = {
    operation: "verify-archive",
    by: "schedule",
    volumes: [key],
    ...initialFields(input),
    // A user who needs the archive now must not wait for it.
    isAutomatic: true,
    policies: hashPolicies(view, [key]),
  };
  return change({ operation });
}

/** Each new span is verified at once, and then on the policy's schedule. */
function nextVerificationMs({ archive, history }: BackupLog, { verify }: BackupPolicy): number {
  const span = archive && openSpan(archive);
  if (span === undefined || archive?.problem !== undefined) return Infinity;
  const last = history.find(({ operation }) => operation === "verify-archive");
  if (last === undefined || last.startedAtMs < span.fromMs) return span.fromMs;
  if (last.result === "failed") return last.endedAtMs + (isLasting(last) ? DAY_MS : FIRST_RETRY_MS);
  return (verify && nextTimeMs(verify, last.startedAtMs)) ?? Infinity;
}
