/**
 * A scheduled backup or verification may upload for hours, so it makes way for a switch to another host. That is no
 * failure: it ends without a result, and is due again at once.
 */
import type { BackupLog } from "../../../../../../shared/records/backups.js";
import type { VolumeOperation } from "../../../../../../shared/records/volume-operation.js";
import {
  backupLogOf,
  blockingOperationOf,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { StoreView } from "../../../../../store/core/view.js";
import type { Writes } from "../step.js";

export function givesWay({ by, operation }: VolumeOperation): boolean {
  return by === "schedule" && (operation === "backup" || operation === "verify");
}

/** An operation on these volumes that does not make way. */
export function obstacleOf(
  view: StoreView,
  volumes: readonly string[],
): VolumeOperation | undefined {
  return runningOn(view, volumes).find((operation) => !givesWay(operation));
}

/** The switch must begin in the same transaction, or the schedule could come first again. */
export function makeWay(
  view: StoreView,
  volumes: readonly string[],
): Pick<Writes, "displaced" | "logs"> {
  const displaced = runningOn(view, volumes).filter(givesWay);
  const logs = displaced.flatMap((operation) =>
    operation.volumes.map((key) => [key, dueAgain(backupLogOf(view, key), operation)] as const),
  );
  return { displaced, logs };
}

function runningOn(view: StoreView, volumes: readonly string[]): VolumeOperation[] {
  const running = volumes.flatMap((key) => blockingOperationOf(view, key) ?? []);
  return [...new Map(running.map((operation) => [operation.id, operation])).values()];
}

/** A retry has not advanced the plan, and stays due by the failure before it. */
function dueAgain(log: BackupLog, { operation, startedAtMs }: VolumeOperation): BackupLog {
  const { plan } = log;
  const after = operation === "backup" ? "backupAfterMs" : "verifyAfterMs";
  if (plan?.[after] !== startedAtMs) return log;
  return { ...log, plan: { ...plan, [after]: plan.sinceMs } };
}
