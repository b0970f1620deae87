/** The watch that follows the undo of a watched release. It returns to that release if the cause was elsewhere. */
import type { Operation, OperationUser } from "../../../../../shared/docker-api/operation.js";
import type { Release } from "../../../../../shared/docker-api/release.js";
import { WATCH_KIND } from "../../../../leader/operations/core/read-watches.js";
import {
  beginOperation,
  endOperation,
  reportProgress,
  updateOperation,
} from "../../../../leader/operations/operation-records.js";
import { listRecords } from "../../../../store/records/core/read-records.js";
import { releasesOf } from "../../../../store/records/core/read-releases.js";
import type { Transaction } from "../../../../store/store-access.js";
import { changeRelease } from "../release-records.js";
import type { RetryWrites, RunningRetry } from "./core/plan-retry.js";

/** @returns the id of the rollback to the release, or the reason why there is none */
export type RetryRelease = (
  tx: Transaction,
  release: Pick<Release, "Number" | "Stack">,
  by: OperationUser,
) => { readonly id: string } | { readonly refusal: string };

/** @param undo a rollback that has just ended. It may have failed, if the former version crashes too. */
export function beginRetryWatch(tx: Transaction, id: string, undo: Operation): void {
  const { By: by, Subject: subject } = undo;
  const { watch } =
    listRecords(tx.view, "operation").find(({ facts }) => facts.operation.NextID === undo.ID)
      ?.facts ?? {};
  const [failed, newest] = releasesOf(tx.view, subject).slice(-2);
  if (watch?.symptoms === undefined || newest?.UndoOf !== watch.number) return;
  // A release gets only one more try, because it may itself have overloaded its database.
  if (failed?.RetryOf !== undefined) return;
  const retry = { failed: watch.number, symptoms: watch.symptoms, sequence: tx.view.sequence + 1 };
  beginOperation(tx, { id, kind: WATCH_KIND, subject, by, retry });
  const Text = `stays undone, unless release ${String(newest.RollbackOf)} fails in the same way`;
  reportProgress(tx, id, { rows: [{ Name: `release ${watch.number}`, Text }] });
}

export function writeRetry(
  tx: Transaction,
  step: RetryWrites,
  { operation, retry }: RunningRetry,
  retryRelease: RetryRelease,
): void {
  const { ID: id } = operation;
  const release = { Stack: operation.Subject, Number: retry.failed };
  switch (step.write) {
    case "end":
      return endOperation(tx, id, step.ending);
    case "fails-too": {
      changeRelease(tx, release, (failed) => ({
        ...failed,
        Message: `${failed.Message ?? ""}. The former version then failed in the same way, so the cause may be outside this release`,
      }));
      const Text = "is deployed again when the former version works";
      reportProgress(tx, id, { rows: [{ Name: `release ${retry.failed}`, Text }] });
      return updateOperation(tx, id, { retry: { ...retry, failsToo: true } });
    }
    case "retry": {
      const result = retryRelease(tx, release, operation.By);
      if ("refusal" in result) {
        const message = `Release ${retry.failed} stays undone, because ${result.refusal}.`;
        return endOperation(tx, id, { state: "cancelled", message });
      }
      const message = `The former version has recovered by itself, so the stack returns to release ${retry.failed}.`;
      return endOperation(tx, id, { state: "succeeded", message, nextId: result.id });
    }
  }
}

/** The second try of a release has passed its watch, so the release was not to blame. */
export function withdrawFailure(tx: Transaction, { RetryOf, Stack }: Release): void {
  if (RetryOf === undefined) return;
  changeRelease(
    tx,
    { Stack, Number: RetryOf },
    ({ LastLines: _lines, Message: _cause, ...release }) => ({
      ...release,
      Outcome: "succeeded",
    }),
  );
}
