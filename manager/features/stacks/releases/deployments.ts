/**
 * Begins, renews and ends the deployments of stacks. A stack has at most one lease, and the command that
 * removes it stores the release. Each function can be repeated after its answer was lost.
 */
import type { OperationUser } from "../../../../shared/docker-api/operation.js";
import type {
  DeploymentBegin,
  DeploymentEnd,
  DeploymentLease,
  DeploymentResult,
  Release,
} from "../../../../shared/docker-api/release.js";
import { TooLargeError } from "../../../../shared/errors/cluster-error.js";
import { canaryRevision } from "../../../../shared/model/canary.js";
import { hasEndedLongAgo, hasFailed } from "../../../../shared/model/release.js";
import { serviceName } from "../../../../shared/model/service.js";
import type { StoredRecord } from "../../../../shared/records/record.js";
import { runningOperations } from "../../../leader/operations/core/read-operations.js";
import { requestCancellation } from "../../../leader/operations/operation-records.js";
import { servicesOf } from "../../../store/core/stack-services.js";
import type { StoreView } from "../../../store/core/view.js";
import { LeaseLostError } from "../../../store/records/core/deployment-lease.js";
import { findRecord } from "../../../store/records/core/read-records.js";
import {
  lastDeployedRecord,
  releaseKey,
  releaseRecords,
  releasesOf,
} from "../../../store/records/core/read-releases.js";
import { createRecord, removeRecord, updateRecord } from "../../../store/records/write-records.js";
import type { Transaction } from "../../../store/store-access.js";
import { forgetFinishedMoves } from "../../routes/route-owners.js";
import {
  addsToHistory,
  chooseTarget,
  expiredReleases,
  type History,
  isUnconfirmed,
  isUnrecorded,
  remainsOfFailure,
  undoTarget,
} from "./core/history.js";
import { migrationsSince } from "./core/migrations.js";
import { OutdatedReleaseError, outdatedVolumesOfRelease } from "./core/outdated-release.js";
import { isStackRunning, type StackContent, stackContent } from "./core/stack-content.js";
import { removeParts } from "./deployment-parts.js";
import { releasedSpecs, SOURCE_BYTES_MAX, storeRelease } from "./release-records.js";
import { checkRollbackGuard, guardAfterRefusal } from "./rollback-guard.js";
import { showRelease } from "./show-release.js";

/** A release stores this much of a failure's message, which can have many lines. */
const MESSAGE_LENGTH_MAX = 1000;

type Lease = StoredRecord<"deployment">;

export interface Deployer {
  readonly stack: string;
  readonly id: string;
  readonly by: OperationUser;
}

/** @throws FailedPreconditionError if the deployment has ended before, or its rollback is refused; TooLargeError */
export function beginDeployment(
  tx: Transaction,
  deployer: Deployer,
  { OnlyPrepares, Rollback, Source }: DeploymentBegin,
  undo: Pick<Release, "Keeps" | "RetryOf" | "UndoOf"> = {},
): DeploymentLease {
  const { by, id, stack } = deployer;
  const running = findRecord(tx.view, "deployment", stack);
  if (running !== undefined)
    return { IsGranted: isHeldBy(running, deployer), Release: running.facts.release };
  const history = historyOf(tx.view, stack);
  if (history.some((entry) => entry.id === id)) throw new LeaseLostError();
  const bytes = Buffer.byteLength(JSON.stringify(Source ?? {}));
  if (bytes > SOURCE_BYTES_MAX)
    throw new TooLargeError("the list of services", { bytes, limitBytes: SOURCE_BYTES_MAX });
  const content = stackContent(tx.view, stack);
  const { digest } = content;
  const target = Rollback && chooseTarget(history, { stack, digest, to: Rollback.To });
  if (target !== undefined && Rollback?.To === undefined) checkRollbackGuard(tx, target);
  if (target !== undefined && Rollback?.AllowOutdatedVolumes !== true) {
    const outdated = outdatedVolumesOf(tx, target);
    if (outdated.length > 0) throw new OutdatedReleaseError(target, outdated);
  }
  // Only a rollback with a number shows that a person has seen the undo. A pipeline may run one without a number after each failure.
  if (Rollback?.To !== undefined) acknowledgeUndo(tx, stack);
  recordFoundStack(tx, stack, content);
  forgetFinishedMoves(tx, stack);
  const source = target === undefined ? Source : target.Source;
  const migrations = target === undefined ? [] : migrationsSince(tx.view, target, content.Services);
  const release = {
    ...nextRelease(tx, stack, "running"),
    By: by,
    ...(source && { Source: source }),
    ...(target && { RollbackOf: target.Number }),
    ...(migrations.length > 0 && { Migrations: migrations }),
    ...undo,
  };
  const facts = {
    id,
    release,
    digest,
    renewals: 0,
    ...(OnlyPrepares === true && { onlyPrepares: true }),
  };
  createRecord(tx, { kind: "deployment", key: stack, facts });
  return { IsGranted: true, Release: release };
}

export function outdatedVolumesOf({ atMs, view }: Transaction, target: Release): string[] {
  return outdatedVolumesOfRelease(view, target, releasedSpecs(view, target), atMs);
}

/**
 * Brings the history up to date with the stack as a new deployment finds it. A rollback must be able to return to
 * that state, whichever commands have caused it.
 */
function recordFoundStack(tx: Transaction, stack: string, content: StackContent): void {
  const latest = releaseRecords(tx.view, stack).at(-1);
  const rolledBack = servicesOf(tx.view, stack)
    .filter(({ update }) => update?.state === "rollback_completed")
    .map(({ frame }) => serviceName(frame));
  const works =
    isStackRunning(tx.view, stack) &&
    !remainsOfFailure(historyOf(tx.view, stack), content.Services, rolledBack);
  const confirmed = works && { WasRunning: true };
  if (latest !== undefined && isUnconfirmed(latest.facts, content.digest)) {
    const { release } = latest.facts;
    // The client of that release did not wait to see which services complete, and which canaries are promoted.
    const Services = release.IsTooLarge === true ? [] : content.Services;
    updateRecord<"release">(tx, latest, { release: { ...release, ...confirmed, Services } });
  }
  // A failed release that has kept running for a long time counts as accepted by its users.
  const hasLasted =
    latest?.facts.digest === content.digest && hasEndedLongAgo(latest.facts.release, tx.atMs);
  if (hasLasted && hasFailed(latest.facts.release) && isStackRunning(tx.view, stack))
    updateRecord<"release">(tx, latest, { isAccepted: true });
  if (content.specs.length === 0 || !isUnrecorded(historyOf(tx.view, stack), content.digest))
    return;
  const release = { ...nextRelease(tx, stack, "found"), ...confirmed };
  if (latest?.facts.release.Source !== undefined) {
    const { Commit: _outdated, ...source } = latest.facts.release.Source;
    release.Source = source;
  }
  storeRelease(tx, { release }, content);
}

function nextRelease(
  { atMs, view }: Transaction,
  Stack: string,
  Outcome: Release["Outcome"],
): Release {
  const number = (releasesOf(view, Stack).at(-1)?.Number ?? 0) + 1;
  return {
    Stack,
    Number: number,
    Outcome,
    StartedAt: new Date(atMs).toISOString(),
    Services: [],
    Files: [],
  };
}

/** @throws FailedPreconditionError */
export function leaseOf(view: StoreView, deployer: Deployer): Lease {
  const lease = findRecord(view, "deployment", deployer.stack);
  if (lease === undefined || !isHeldBy(lease, deployer)) throw new LeaseLostError();
  return lease;
}

function isHeldBy({ facts }: Lease, { by, id }: Deployer): boolean {
  return facts.id === id && facts.release.By?.User === by.User;
}

/** @throws FailedPreconditionError */
export function renewDeployment(tx: Transaction, deployer: Deployer): void {
  const lease = leaseOf(tx.view, deployer);
  updateRecord<"deployment">(tx, lease, { renewals: lease.facts.renewals + 1 });
}

export function endDeployment(
  tx: Transaction,
  deployer: Deployer,
  end: DeploymentEnd,
): DeploymentResult {
  if (end.NeverBegan === true) guardAfterRefusal(tx, deployer.stack);
  const lease = findRecord(tx.view, "deployment", deployer.stack);
  if (lease === undefined || !isHeldBy(lease, deployer)) return resultOf(tx, deployer);
  // The client was interrupted while its request to start was under way.
  if (isStarted(tx.view, lease)) {
    requestCancellation(tx, deployer.id);
    return resultOf(tx, deployer);
  }
  endLease(tx, lease, end);
  const result = resultOf(tx, deployer);
  if (result.OutdatedVolumes !== undefined) return result;
  // A deployment that waits must not come between the failure and its rollback.
  if (end.RollbackID !== undefined && result.RollbackTo !== undefined)
    beginDeployment(
      tx,
      { ...deployer, id: end.RollbackID },
      { Rollback: { To: result.RollbackTo } },
    );
  return result;
}

/** Whether the leader carries the deployment out, so that its lease needs no client. */
export function isStarted(view: StoreView, { facts, key: stack }: Lease): boolean {
  return runningOperations(view, "deploy", "rollback").some(
    ({ operation }) => operation.ID === facts.id && operation.Subject === stack,
  );
}

export function endLease(
  tx: Transaction,
  { facts, key: stack }: Lease,
  { LastLines = [], Message, Outcome }: DeploymentEnd & Pick<Release, "LastLines">,
): void {
  removeRecord(tx, "deployment", stack);
  removeParts(tx, stack);
  forgetFinishedMoves(tx, stack);
  if (Outcome === "refused") {
    if (facts.onlyPrepares === true && facts.release.RollbackOf === undefined)
      guardAfterRefusal(tx, stack);
  } else {
    const holds = servicesOf(tx.view, stack).some(
      (service) => canaryRevision(service) !== undefined,
    );
    const release: Release = {
      ...facts.release,
      Outcome: Outcome === "succeeded" && holds ? "canaries" : Outcome,
      EndedAt: new Date(tx.atMs).toISOString(),
      ...(Message && { Message: Message.slice(0, MESSAGE_LENGTH_MAX) }),
      ...(LastLines.length > 0 && { LastLines }),
    };
    const content = stackContent(tx.view, stack);
    const { digest } = content;
    // A rollback that has restored only the data is a release too.
    const hasChanged =
      digest !== facts.digest || (release.Data !== undefined && release.UndoOf === undefined);
    if (hasChanged || addsToHistory(historyOf(tx.view, stack), { release, digest }))
      storeRelease(tx, { id: facts.id, release, formerDigest: facts.digest }, content);
    else if (release.RollbackOf === undefined) acknowledgeUndo(tx, stack);
  }
  for (const release of expiredReleases(historyOf(tx.view, stack)))
    if (release.Number !== facts.release.RollbackOf)
      removeRecord(tx, "release", releaseKey(release));
}

/** The user has chosen a version after an undo. That closes the undo's problem, even if nothing changes. */
function acknowledgeUndo(tx: Transaction, stack: string): void {
  const latest = lastDeployedRecord(tx.view, stack);
  if (latest?.facts.release.UndoOf !== undefined)
    updateRecord<"release">(tx, latest, { isAcknowledged: true });
}

function resultOf(tx: Transaction, { id, stack }: Deployer): DeploymentResult {
  const history = historyOf(tx.view, stack);
  const own = history.find((entry) => entry.id === id);
  const latest = history.at(-1);
  if (own === undefined)
    return { IsStored: false, ...(latest && { Release: showRelease(tx, latest.release) }) };
  const target = own === latest && hasFailed(own.release) ? undoTarget(history) : undefined;
  const stored = { IsStored: true, Release: showRelease(tx, own.release) };
  if (target === undefined || target.Services.length === 0) return stored;
  const outdated = outdatedVolumesOf(tx, target);
  return {
    ...stored,
    RollbackTo: target.Number,
    ...(outdated.length > 0 && { OutdatedVolumes: outdated }),
  };
}

/** Removes the releases of a stack. This also ends a running deployment, which would otherwise create a removed stack again. */
export function removeHistory(tx: Transaction, stack: string): void {
  removeRecord(tx, "deployment", stack);
  removeParts(tx, stack);
  removeRecord(tx, "route-owners", stack);
  for (const { key } of releaseRecords(tx.view, stack)) removeRecord(tx, "release", key);
}

export function historyOf(view: StoreView, stack: string): History {
  return releaseRecords(view, stack).map(({ facts }) => facts);
}
