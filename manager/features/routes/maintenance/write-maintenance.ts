/** Stores which routes show a maintenance page. */
import { MIB } from "../../../../shared/core/bytes.js";
import type { RouteMaintenanceRequest } from "../../../../shared/docker-api/routes.js";
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import { checkReadableByManagers } from "../../../store/core/manager-formats.js";
import { listRecords } from "../../../store/records/core/read-records.js";
import { createRecord, removeRecord, updateRecord } from "../../../store/records/write-records.js";
import type { Transaction } from "../../../store/store-access.js";
import { MAINTENANCE_KIND } from "../core/maintenances.js";
import { LIMITS_AND_MAINTENANCE_FORMAT } from "../core/route-formats.js";
import { RETRY_AFTER_S } from "./check-request.js";

/** The table of routes is one message, which has all pages. */
const PAGES_BYTES_MAX = 4 * MIB;

/** One command may have to change all records. */
const RECORDS_MAX = 500;

export function endMaintenance(tx: Transaction, ended: ReadonlySet<string>): void {
  for (const record of listRecords(tx.view, MAINTENANCE_KIND)) {
    const addresses = record.facts.addresses.filter((address) => !ended.has(address));
    if (addresses.length === 0) removeRecord(tx, MAINTENANCE_KIND, record.key);
    else updateRecord(tx, record, { addresses });
  }
}

export function beginMaintenance(
  tx: Transaction,
  addresses: string[],
  { Allow = [], Page = "", RetryAfterSeconds = RETRY_AFTER_S }: RouteMaintenanceRequest,
): void {
  checkReadableByManagers(tx.view, LIMITS_AND_MAINTENANCE_FORMAT);
  const others = listRecords(tx.view, MAINTENANCE_KIND);
  const bytes = others.reduce((sum, { data }) => sum + Buffer.byteLength(data, "base64"), 0);
  if (others.length >= RECORDS_MAX || bytes + Buffer.byteLength(Page) > PAGES_BYTES_MAX)
    throw new InvalidArgumentError(
      `a cluster can have ${RECORDS_MAX} maintenance pages, with ${PAGES_BYTES_MAX / MIB} MiB together; routes that are named in one command share a page`,
    );
  createRecord(tx, {
    kind: MAINTENANCE_KIND,
    key: `${tx.view.sequence + 1}-${others.length}`,
    facts: { addresses, retryAfterS: RetryAfterSeconds, allowed: Allow },
    privateText: Page,
  });
}
