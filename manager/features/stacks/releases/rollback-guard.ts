/** Keeps `skep deploy || skep rollback` from taking back what the failed command has rightly left alone. */
import { OPERATIONS_FORMAT } from "../../../../shared/docker-api/operation.js";
import type { Release } from "../../../../shared/docker-api/release.js";
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import { ROLLBACK_GUARD_MS } from "../../../../shared/model/release.js";
import { isReadableByManagers } from "../../../store/core/manager-formats.js";
import { releaseRecords } from "../../../store/records/core/read-releases.js";
import { updateRecord } from "../../../store/records/write-records.js";
import type { Transaction } from "../../../store/store-access.js";
import { stackContent } from "./core/stack-content.js";

export function guardRollback(
  tx: Transaction,
  stack: string,
  reason: string,
  untilMs?: number,
): void {
  const newest = releaseRecords(tx.view, stack).at(-1);
  const isGuardedForGood =
    newest?.facts.guard !== undefined && newest.facts.guard.untilMs === undefined;
  if (newest === undefined || isGuardedForGood) return;
  updateRecord<"release">(tx, newest, {
    guard: { reason, ...(untilMs !== undefined && { untilMs }) },
  });
}

export function guardAfterRefusal(tx: Transaction, stack: string): void {
  if (isReadableByManagers(tx.view, OPERATIONS_FORMAT))
    guardRollback(
      tx,
      stack,
      "the last deployment has changed nothing",
      tx.atMs + ROLLBACK_GUARD_MS,
    );
}

/**
 * @param target the release that a rollback without a number has chosen
 * @throws FailedPreconditionError
 */
export function checkRollbackGuard(
  { atMs, view }: Pick<Transaction, "atMs" | "view">,
  target: Release,
): void {
  const newest = releaseRecords(view, target.Stack).at(-1)?.facts;
  if (newest?.guard === undefined || atMs >= (newest.guard.untilMs ?? Infinity)) return;
  const changesNothing =
    newest.release.Number === target.Number &&
    newest.digest === stackContent(view, target.Stack).digest;
  if (changesNothing) return;
  throw new FailedPreconditionError(
    `nothing was rolled back, because ${newest.guard.reason}. To return to release ${target.Number} nevertheless, run \`skep rollback -p ${target.Stack} ${target.Number}\``,
  );
}
