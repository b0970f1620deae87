/** Begins the rollback of a release that has failed, in the transaction that stores the failure. */
import { assert } from "../../../../shared/errors/assert.js";
import { PROGRESS_TIMEOUT_MS } from "../../../../shared/model/release.js";
import { releaseRecords } from "../../../store/records/core/read-releases.js";
import { updateRecord } from "../../../store/records/write-records.js";
import type { Transaction } from "../../../store/store-access.js";
import { undoTarget } from "../releases/core/history.js";
import {
  beginDeployment,
  type Deployer,
  historyOf,
  outdatedVolumesOf,
} from "../releases/deployments.js";
import { releasedSpecs } from "../releases/release-records.js";
import { guardRollback } from "../releases/rollback-guard.js";
import { startDeployment } from "../releases/start-deployment.js";
import type { RetryRelease } from "../releases/watch/retry.js";
import type { FailedWatch } from "../releases/watch/watch.js";
import { chooseUndo, type FailedRelease } from "./core/choose-undo.js";

interface Undo {
  /** The id of the rollback, if one has begun. */
  readonly undoId?: string;
  readonly notes: readonly string[];
}

/** Undoes the newest release of the stack. A deployment that waits cannot come between the failure and its undo. */
export function undoRelease(
  tx: Transaction,
  deployer: Deployer,
  failed: FailedRelease,
  timeoutMs: number,
): Undo {
  const history = historyOf(tx.view, deployer.stack);
  const release = history.at(-1)?.release;
  const target = undoTarget(history);
  if (failed.policy === "never" || release === undefined) return { notes: [] };
  // These two cases need no note, because the client reads them from the result of the deployment.
  if (target === undefined || target.Services.length === 0) return { notes: [] };
  if (outdatedVolumesOf(tx, target).length > 0) return { notes: [] };

  const input = {
    view: tx.view,
    atMs: tx.atMs,
    release,
    target,
    targetSpecs: releasedSpecs(tx.view, target),
  };
  const { danger, keeps, notes, undoes } = chooseUndo(failed, input);
  if (danger !== undefined) guardRollback(tx, deployer.stack, danger);
  if (!undoes) return { notes };
  const rollback = { To: target.Number };
  beginDeployment(
    tx,
    deployer,
    { Rollback: rollback },
    { UndoOf: release.Number, ...(keeps.length > 0 && { Keeps: [...keeps] }) },
  );
  startDeployment(tx, deployer, { Rollback: rollback, TimeoutMs: timeoutMs });
  return { undoId: deployer.id, notes };
}

/** Marks the newest release of a stack as failed after its watch, and undoes it. */
export function failWatchedRelease(tx: Transaction, failed: FailedWatch, undoId: string): Undo {
  const { by, lastLines, message, services, stack, undoes } = failed;
  const record = releaseRecords(tx.view, stack).at(-1);
  assert(record?.facts.release.Number === failed.number, "only the newest release fails its watch");
  // A later deployment that changed nothing may have confirmed a release with canaries.
  const { WasRunning: _confirmed, ...release } = record.facts.release;
  updateRecord<"release">(tx, record, {
    release: { ...release, Outcome: "failed", Message: message, LastLines: [...lastLines] },
  });
  const failure = { message, services: [...services] };
  return undoRelease(
    tx,
    { stack, id: undoId, by },
    { policy: undoes ? "default" : "never", failure },
    PROGRESS_TIMEOUT_MS,
  );
}

/** Begins the rollback that returns to an undone release. Like a deployment, it is watched, and undone if it fails. */
export function retryRelease(
  tx: Transaction,
  deployer: Deployer,
  number: number,
): ReturnType<RetryRelease> {
  const target = historyOf(tx.view, deployer.stack).find(
    ({ release }) => release.Number === number,
  );
  if (target === undefined) return { refusal: "it is no longer stored" };
  if (outdatedVolumesOf(tx, target.release).length > 0)
    return { refusal: "its volumes are outdated" };
  const rollback = { To: number };
  beginDeployment(tx, deployer, { Rollback: rollback }, { RetryOf: number });
  startDeployment(tx, deployer, { Rollback: rollback });
  return { id: deployer.id };
}
