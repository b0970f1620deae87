/** What a leader of release 0.3.0 stores for backups, where later leaders have records and labels. */
import type { BackupRun } from "../../../../shared/model/backup.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import type { StoreView } from "../../core/view.js";

/** The operation that such a leader is running on the volume. It is in the table of backups. */
export function earlierRunOn(
  view: StoreView,
  key: string,
): (BackupRun & { readonly volumes: string[] }) | undefined {
  const run = view.backup(key)?.run;
  return run && { ...run, volumes: [key] };
}

/**
 * Its helper services have no label with their operation, so each counts as an operation of its own.
 * @returns undefined for a restored copy, which lacks that label too
 */
export function earlierHelperOperationId({ frame, id }: Service): string | undefined {
  return serviceName(frame).startsWith("skep-backup-") ? id : undefined;
}
