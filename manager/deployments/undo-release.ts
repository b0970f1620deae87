/** Begins the rollback of a release that has failed, in the transaction that stores the failure. */
import { undoTarget } from "../releases/core/history.js";
import { stackContent } from "../releases/core/stack-content.js";
import {
  beginDeployment,
  type Deployer,
  historyOf,
  outdatedVolumesOf,
} from "../releases/deployments.js";
import { releasedSpecs } from "../releases/release-records.js";
import { startDeployment } from "../releases/start-deployment.js";
import type { Transaction } from "../store/store-access.js";
import { chooseUndo, type FailedRelease } from "./core/choose-undo.js";

export interface Undo {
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
  // The result of the deployment tells its client about these cases.
  if (
    target === undefined ||
    target.Services.length === 0 ||
    outdatedVolumesOf(tx, target).length > 0
  )
    return { notes: [] };

  const { keeps, notes, undoes } = chooseUndo(
    failed,
    { release, specs: stackContent(tx.view, deployer.stack).specs },
    { release: target, specs: releasedSpecs(tx.view, target) },
  );
  if (!undoes) return { notes };
  const rollback = { To: target.Number };
  beginDeployment(tx, deployer, { Rollback: rollback, UndoOf: release.Number });
  startDeployment(tx, deployer, { Rollback: rollback, TimeoutMs: timeoutMs }, keeps);
  return { undoId: deployer.id, notes };
}
