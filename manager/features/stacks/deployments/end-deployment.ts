/** Ends the operation of a deployment, stores its release, and begins what follows: an undo or a watch. */
import type { Operation } from "../../../../shared/docker-api/operation.js";
import { newId } from "../../../../shared/model/ids.js";
import { goesBack } from "../../../../shared/model/release.js";
import type { Random } from "../../../../shared/ports/random.js";
import type { DeploymentFailure, DeploymentState } from "../../../../shared/records/deployment.js";
import { endOperation } from "../../../leader/operations/operation-records.js";
import type { StoreView } from "../../../store/core/view.js";
import { findRecord, listRecords } from "../../../store/records/core/read-records.js";
import { releaseRecords } from "../../../store/records/core/read-releases.js";
import { updateRecord } from "../../../store/records/write-records.js";
import type { Transaction } from "../../../store/store-access.js";
import { endLease, historyOf } from "../releases/deployments.js";
import { beginRetryWatch } from "../releases/watch/retry.js";
import { beginWatch } from "../releases/watch/watch.js";
import type { DeploymentEnding } from "./core/deployment-step.js";
import { unfinishedPart } from "./core/unfinished-part.js";
import { undoRelease } from "./undo-release.js";

export function endDeploymentOperation(
  tx: Transaction,
  { operation, state }: { readonly operation: Operation; readonly state: DeploymentState },
  ending: DeploymentEnding,
  random: Random,
): void {
  const { By: by, ID: id, Subject: stack } = operation;
  const { lastLines = [], message = "", outcome } = ending;
  const lease = findRecord(tx.view, "deployment", stack);
  if (lease?.facts.id === id) {
    // The undo has been announced, so its refusal must reach the history and the webhooks.
    const isRefusedUndo = outcome === "refused" && lease.facts.release.UndoOf !== undefined;
    endLease(tx, lease, {
      Outcome: isRefusedUndo ? "failed" : outcome,
      Message: message,
      LastLines: [...lastLines],
    });
  }

  if (
    lease?.facts.id === id &&
    lease.facts.release.UndoOf !== undefined &&
    (outcome === "succeeded" || outcome === "failed")
  )
    beginRetryWatch(tx, newId(random), operation);

  if (outcome === "succeeded" || outcome === "detached") {
    const isWatched =
      outcome === "succeeded" && lease !== undefined && !goesBack(lease.facts.release);
    const stored = historyOf(tx.view, stack).find((entry) => entry.id === id);
    if (isWatched && stored !== undefined)
      beginWatch(tx, {
        id: newId(random),
        release: stored.release,
        by,
        undoes: state.undo !== "never",
      });
    endOperation(tx, id, {
      state: "succeeded",
      nextId: isWatched ? newestWatch(tx.view, stack) : undefined,
    });
  } else if (outcome === "failed" && state.failure !== undefined) {
    const failed = { policy: state.undo, failure: state.failure };
    const { notes, undoId } = undoRelease(
      tx,
      { stack, id: newId(random), by },
      failed,
      state.timeoutMs,
    );
    endOperation(tx, id, {
      state: "failed",
      message: [message, ...lastLines, ...notes].join("\n"),
      nextId: undoId,
    });
    if (undoId === undefined) noteUnfinished(tx, operation, state.failure);
  } else {
    noteUnfinished(tx, operation);
    endOperation(tx, id, {
      state: operation.IsCancelled === true ? "cancelled" : "failed",
      message,
    });
  }
}

/** Only a user can finish a release that a fault has cut short, so a problem names it. */
function noteUnfinished(
  tx: Transaction,
  { ID: id, Subject: stack }: Operation,
  failure?: DeploymentFailure,
): void {
  const record = releaseRecords(tx.view, stack).find(({ facts }) => facts.id === id);
  const unfinished = record && unfinishedPart(tx.view, record.facts.release, failure, tx.atMs);
  if (record !== undefined && unfinished !== undefined)
    updateRecord<"release">(tx, record, { unfinished });
}

/** Finds the watch of the stack's newest release. A deployment that has changed nothing reports the verdict of that watch. */
function newestWatch(view: StoreView, stack: string): string | undefined {
  const release = releaseRecords(view, stack).at(-1);
  if (release === undefined) return undefined;
  // A stack that is removed and deployed again repeats its release numbers, so older watches are left out.
  return listRecords(view, "operation")
    .filter(({ createdAtMs }) => createdAtMs >= release.createdAtMs)
    .find(
      ({ facts }) =>
        facts.operation.Subject === stack && facts.watch?.number === release.facts.release.Number,
    )?.key;
}
