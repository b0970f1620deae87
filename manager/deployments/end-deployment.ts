/** Ends the operation of a deployment, stores its release, and begins what follows: an undo or a watch. */
import type { Operation } from "../../shared/docker-api/operation.js";
import { newId } from "../../shared/model/ids.js";
import type { Random } from "../../shared/ports/random.js";
import type { DeploymentState } from "../../shared/records/deployment.js";
import { endOperation } from "../operations/operation-records.js";
import { findRecord } from "../records/core/read-records.js";
import { releasesOf } from "../releases/core/read-releases.js";
import { endLease, historyOf } from "../releases/deployments.js";
import { runningWatch } from "../releases/watch/core/watched-services.js";
import { beginWatch } from "../releases/watch/watch.js";
import type { Transaction } from "../store/store-access.js";
import type { DeploymentEnding } from "./core/deployment-step.js";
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
  if (lease?.facts.id === id)
    endLease(tx, lease, { Outcome: outcome, Message: message, LastLines: [...lastLines] });

  if (outcome === "succeeded" || outcome === "detached") {
    const isWatched = outcome === "succeeded" && operation.Kind === "deploy";
    const stored = historyOf(tx.view, stack).find((entry) => entry.id === id);
    if (isWatched && stored !== undefined)
      beginWatch(tx, {
        id: newId(random),
        release: stored.release,
        by,
        undoes: state.undo !== "never",
      });
    // After a deployment that has changed nothing, the watch of the release goes on.
    const watch = runningWatch(tx.view, stack);
    const isCurrent = watch?.watch?.number === releasesOf(tx.view, stack).at(-1)?.Number;
    endOperation(tx, id, {
      state: "succeeded",
      nextId: isWatched && isCurrent ? watch?.operation.ID : undefined,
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
  } else {
    endOperation(tx, id, {
      state: operation.IsCancelled === true ? "cancelled" : "failed",
      message,
    });
  }
}
