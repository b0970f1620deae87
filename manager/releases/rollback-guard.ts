/** Keeps `skep deploy || skep rollback` from taking back what the failed command has rightly left alone. */
import type { Release } from "../../shared/docker-api/release.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { updateRecord } from "../records/write-records.js";
import type { Transaction } from "../store/store-access.js";
import { releaseRecords } from "./core/read-releases.js";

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

/** @param target the release that a rollback without a number has chosen @throws FailedPreconditionError */
export function checkRollbackGuard(
  { atMs, view }: Pick<Transaction, "atMs" | "view">,
  target: Release,
): void {
  const { guard } = releaseRecords(view, target.Stack).at(-1)?.facts ?? {};
  if (guard === undefined || atMs >= (guard.untilMs ?? Infinity)) return;
  throw new FailedPreconditionError(
    `nothing was rolled back, because ${guard.reason}. To return to release ${target.Number} nevertheless, run \`skep rollback -p ${target.Stack} ${target.Number}\``,
  );
}
