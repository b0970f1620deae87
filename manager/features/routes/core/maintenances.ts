/** Which routes show a maintenance page. */
import type { StoredRecord } from "../../../../shared/records/record.js";
import type { StoreView } from "../../../store/core/view.js";
import { listRecords } from "../../../store/records/core/read-records.js";

export const MAINTENANCE_KIND = "route-maintenance";
export type MaintenanceRecord = StoredRecord<typeof MAINTENANCE_KIND>;

/**
 * The maintenances by the address of the route, including addresses whose routes have been removed
 * since.
 */
export function maintenancesByRoute(view: StoreView): ReadonlyMap<string, MaintenanceRecord> {
  return new Map(
    listRecords(view, MAINTENANCE_KIND).flatMap((record) =>
      record.facts.addresses.map((address) => [address, record] as const),
    ),
  );
}
