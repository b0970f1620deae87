/** Notes a migration that never ran in the releases that have it. Its tasks, which show that, go with its removal. */
import { type Service, serviceName } from "../../../../shared/model/service.js";
import { hasVersionOf, releaseRecords } from "../../../store/records/core/read-releases.js";
import { updateRecord } from "../../../store/records/write-records.js";
import type { Transaction } from "../../../store/store-access.js";
import { waitsToMigrate } from "./core/migrations.js";

/** @param change may remove the service, or give it another revision */
export function notingCancelledMigration<T>(
  tx: Transaction,
  stack: string,
  service: Service | undefined,
  change: () => T,
): T {
  if (service === undefined || !waitsToMigrate(tx.view, service, 0)) return change();
  const result = change();
  if (tx.view.service(service.id)?.revision === service.revision) return result;
  const name = serviceName(service.frame);
  for (const record of releaseRecords(tx.view, stack)) {
    // An earlier service of this name had the same numbers of revisions.
    if (record.createdAtMs < service.createdAtMs) continue;
    const { cancelledMigrations = [], release } = record.facts;
    if (hasVersionOf(release, service))
      updateRecord<"release">(tx, record, { cancelledMigrations: [...cancelledMigrations, name] });
  }
  return result;
}
