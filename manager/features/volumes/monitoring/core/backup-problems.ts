/**
 * Finds the backups of volumes and of the cluster's state that fail, are overdue or unverified, or
 * have no repository.
 */
import { HOUR_MS, MINUTE_MS, SECOND_MS } from "../../../../../shared/core/time.js";
import { CLUSTER_BACKUP } from "../../../../../shared/model/backup.js";
import { nextTimeMs } from "../../../../../shared/model/cron.js";
import { docsCommand } from "../../../../../shared/model/docs-command.js";
import { operationNoun } from "../../../../../shared/model/operation-noun.js";
import { serviceName } from "../../../../../shared/model/service.js";
import { STACK_LABEL } from "../../../../../shared/model/stack.js";
import { formatUtc } from "../../../../../shared/model/timestamp.js";
import type { BackupLog } from "../../../../../shared/records/backups.js";
import type { EndedOperation } from "../../../../../shared/records/volume-operation.js";
import {
  type Finding,
  keyOf,
  type RuleInput,
} from "../../../../monitoring/problems/core/finding.js";
import { downNodeKeys } from "../../../../monitoring/problems/core/rules/down-nodes.js";
import { taskCauses } from "../../../../monitoring/problems/core/rules/service-causes.js";
import {
  allVolumes,
  backupLogOf,
  findDistributed,
  nodeOfCopy,
  operationOf,
  type OwnedPolicy,
  repositoryFacts,
} from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { currentCopy } from "../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../store/core/view.js";
import { isLasting, lastFailure } from "../../operations/core/backup-log/failures.js";
import { volumeOf } from "../../operations/core/copies.js";
import { doubtAbout } from "../../operations/core/distributed/content.js";
import { isOverdue, policyInEffect } from "../../operations/core/due-backups/schedule.js";

export const BACKUP_PROBLEM_KINDS = [
  "backup.repository",
  "backup.failing",
  "backup.overdue",
  "backup.unverified",
] as const;

type BackupFinding = Finding<(typeof BACKUP_PROBLEM_KINDS)[number]>;

const REPOSITORY = { Type: "cluster", Name: "repository" };
const REPOSITORY_KEY = keyOf({ kind: "backup.repository", subject: REPOSITORY });
/** How many volumes a sentence or a command names. */
const NAMED_MAX = 5;
/** A schedule notices a jump of the clock within a minute, and then begins the missed backup. */
const SCHEDULE_DELAY_MS = 2 * MINUTE_MS;
/** Members that have restored their database from its archive seem empty until that archive has been read. */
const IDENTIFICATION_MS = 5 * MINUTE_MS;

/** Something that is backed up: a volume with a policy, or the cluster's state. */
interface Source extends OwnedPolicy {
  readonly key: string;
  readonly log: BackupLog;
}

interface Failure extends EndedOperation {
  readonly source: Source;
}

export function findBackupProblems({ nowMs, view }: RuleInput): BackupFinding[] {
  const sources = sourcesOf(view);
  if (sources.length === 0) return [];
  const { settings } = repositoryFacts(view);
  if (settings === undefined) return [missingRepository(sources)];
  const failures = sources.flatMap(lastingFailures);
  const failing = new Set(failures.filter(isBackup).map(({ source }) => source));
  return [
    ...brokenRepository(settings.repository, failures),
    ...failures.map((failure) => failedOperation(view, failure, failures)),
    ...sources
      .filter((source) => !failing.has(source))
      .map((source) => doubtfulContent(view, source) ?? overdueBackup(view, source, nowMs))
      .filter((finding) => finding !== undefined),
  ];
}

function sourcesOf(view: StoreView): Source[] {
  const volumes = allVolumes(view).filter(({ policy }) => policy !== undefined);
  const sources: Source[] = [];
  for (const key of [CLUSTER_BACKUP, ...volumes.map((volume) => volume.key)]) {
    const owned = policyInEffect(view, key);
    if (owned !== undefined) sources.push({ ...owned, key, log: backupLogOf(view, key) });
  }
  return sources;
}

function lastingFailures(source: Source): Failure[] {
  const { log } = source;
  return [lastFailure(log, "backup"), lastFailure(log, "verify")]
    .filter((failure) => failure !== undefined)
    .filter((failure) => isLasting(failure) && !hasStoredBackup(failure, log))
    .map((failure) => ({ ...failure, source }));
}

/** The backup of a group fails as a whole, also for the volumes that it has stored. */
function hasStoredBackup(failure: EndedOperation, { lastGoodMs = -Infinity }: BackupLog): boolean {
  // The time of a backup is rounded down to a second.
  return isBackup(failure) && lastGoodMs > failure.startedAtMs - SECOND_MS;
}

function missingRepository(sources: readonly Source[]): BackupFinding {
  const named = sources.slice(0, NAMED_MAX).map(({ key }) => key);
  const more = sources.length > NAMED_MAX ? ` and ${sources.length - NAMED_MAX} more` : "";
  return {
    kind: "backup.repository",
    subject: REPOSITORY,
    severity: "warning",
    cause: `No repository is set up, so no backups are taken of ${named.join(", ")}${more}`,
    remedy: `Run \`skep backup setup --password-file FILE REPOSITORY\`. See ${docsCommand("backups")}.`,
    stacks: stacksOf(sources),
  };
}

function brokenRepository(address: string, all: readonly Failure[]): BackupFinding[] {
  const failures = all.filter(({ reason }) => reason === "repository");
  const [latest] = failures.toSorted((a, b) => b.endedAtMs - a.endedAtMs);
  if (latest === undefined) return [];
  return [
    {
      kind: "backup.repository",
      subject: REPOSITORY,
      severity: "warning",
      cause: `The repository ${address} could not be used: ${latest.message}`,
      remedy: `Repair the repository, or the access to it. Then run ${commandsToRepeat(failures).join(" and ")}.`,
      stacks: stacksOf(failures.map(({ source }) => source)),
    },
  ];
}

function commandsToRepeat(failures: readonly Failure[]): string[] {
  const keys = failures.filter(isBackup).map(({ source }) => source.key);
  const verifications = failures
    .filter((failure) => !isBackup(failure))
    .slice(0, NAMED_MAX)
    .map(({ source }) => `\`skep backup verify ${source.key}\``);
  if (keys.length === 0) return verifications;
  if (keys.length > NAMED_MAX) return ["`skep backup run`", ...verifications];
  return [`\`skep backup run ${keys.join(" ")}\``, ...verifications];
}

function failedOperation(
  view: StoreView,
  failure: Failure,
  all: readonly Failure[],
): BackupFinding {
  const { id, message, operation, reason, source } = failure;
  const kind = isBackup(failure) ? "backup.failing" : "backup.unverified";
  const causedBy: string[] = [];
  if (reason === "repository") causedBy.push(REPOSITORY_KEY);
  else if (reason !== "check") causedBy.push(...dependenciesOf(view, source));
  const firstOfGroup = all.find((other) => other.id === id) ?? failure;
  if (firstOfGroup !== failure)
    causedBy.push(keyOf({ kind, ...commonFields(firstOfGroup.source) }));
  return {
    kind,
    ...commonFields(source),
    cause: `The last ${operationNoun(operation)} of ${titleOf(source)} failed: ${message}`,
    remedy: remedyOf(view, failure),
    causedBy,
  };
}

function remedyOf(view: StoreView, failure: Failure): string {
  const { key } = failure.source;
  const run = `\`skep backup run ${key}\``;
  const verify = `\`skep backup verify ${key}\``;
  if (failure.reason === "check") return `Remove the cause, and run ${run} and then ${verify}.`;
  if (!isBackup(failure)) return `Remove the cause, and run ${verify}.`;
  const data = findDistributed(view, key);
  if (data !== undefined && doubtAbout(view, data) !== undefined) return remedyOfDoubt(key);
  return `Remove the cause, and run ${run}.`;
}

/** A user's backup accepts the present content, which may be empty. */
function remedyOfDoubt(key: string): string {
  return `If data is missing, restore it first with \`skep backup restore ${key}\`. Then run \`skep backup run ${key}\`.`;
}

/** The next scheduled backup would fail for this reason, but that may be a day away. */
function doubtfulContent(view: StoreView, source: Source): BackupFinding | undefined {
  const { key } = source;
  const data = findDistributed(view, key);
  if (data === undefined || operationOf(view, key) !== undefined) return undefined;
  const doubt = doubtAbout(view, data);
  if (doubt === undefined) return undefined;
  return {
    kind: "backup.failing",
    ...commonFields(source),
    cause: `Volume ${key} gets no backups, because ${doubt}`,
    remedy: remedyOfDoubt(key),
    ...(data.volume.content?.isUnfinished !== true && { opensAfterMs: IDENTIFICATION_MS }),
  };
}

function overdueBackup(view: StoreView, source: Source, nowMs: number): BackupFinding | undefined {
  const { key, log, policy } = source;
  if (!isOverdue(log, policy, nowMs)) return undefined;
  const running = operationOf(view, key);
  const run = `\`skep backup run ${key}\``;
  const lastGood =
    log.lastGoodMs === undefined
      ? "there is no good backup yet"
      : `the last good backup is from ${formatUtc(log.lastGoodMs)}`;
  const isDue = isScheduledNow(source, nowMs);
  // A user's backup is refused while the schedule's backup runs.
  const afterwards = isDue ? ". The next backup then begins by itself" : ` and then ${run}`;
  const isCatchingUp = running !== undefined && isOverdue(log, policy, running.startedAtMs);
  return {
    kind: "backup.overdue",
    ...commonFields(source),
    cause: `The backup of ${titleOf(source)} is overdue: ${lastGood}`,
    remedy:
      running === undefined
        ? `Run ${run}.`
        : `A ${operationNoun(running.operation)} is under way, and \`skep backup ls\` shows its step. If it is stuck, run \`skep backup cancel ${key}\`${afterwards}.`,
    causedBy: [REPOSITORY_KEY, ...dependenciesOf(view, source)],
    // After an outage, or with a new repository, the missed backups begin by themselves.
    ...(isCatchingUp && { opensAfterMs: HOUR_MS }),
    ...(isDue && running === undefined && { opensAfterMs: SCHEDULE_DELAY_MS }),
  };
}

function isScheduledNow({ log: { plan }, policy: { schedule } }: Source, nowMs: number): boolean {
  if (plan === undefined || schedule === undefined) return false;
  return (nextTimeMs(schedule, plan.backupAfterMs) ?? Infinity) <= nowMs;
}

/** The keys of the findings that would keep the volume from being read. */
function dependenciesOf(view: StoreView, { key, policy, service }: Source): string[] {
  if (key === CLUSTER_BACKUP) return [];
  const copy = currentCopy(volumeOf(view, key));
  const node = copy && nodeOfCopy(view, copy);
  const keys = node === undefined ? [] : downNodeKeys(view, [node]);
  // The backup needs a working task to run the dump, or to create a volume that does not exist yet.
  // A backup that stops a task waits until the service can spare one.
  const needsTask = policy.dump !== undefined || policy.stopMs !== undefined || node === undefined;
  if (service === undefined || !needsTask) return keys;
  return [...keys, ...taskCauses(serviceName(service.frame))];
}

function commonFields(source: Source): Pick<Finding, "severity" | "stacks" | "subject"> {
  return {
    subject: { Type: source.key === CLUSTER_BACKUP ? "cluster" : "volume", Name: source.key },
    severity: "warning",
    stacks: stacksOf([source]),
  };
}

function titleOf({ key }: Source): string {
  return key === CLUSTER_BACKUP ? "the cluster's state" : `volume ${key}`;
}

function stacksOf(sources: readonly Source[]): string[] {
  const stacks = sources.map(({ service }) => service?.frame.Labels?.[STACK_LABEL]);
  return [...new Set(stacks)].filter((stack) => stack !== undefined);
}

function isBackup({ operation }: EndedOperation): boolean {
  return operation === "backup";
}
