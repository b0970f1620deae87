/** Writes the two kinds of records that exist only once there is something to note. */
import type { Facts } from "../../../../shared/records/record.js";
import { findRecord } from "../../../store/records/core/read-records.js";
import {
  type ChangedFacts,
  createRecord,
  updateRecord,
} from "../../../store/records/write-records.js";
import type { Transaction } from "../../../store/store-access.js";

export function noteStatus<Kind extends "acme-directory" | "certificate-status">(
  tx: Transaction,
  kind: Kind,
  key: string,
  changed: ChangedFacts<Kind>,
): void {
  const before = findRecord(tx.view, kind, key);
  // All facts of these kinds are optional.
  if (before === undefined) createRecord(tx, { kind, key, facts: changed as Facts<Kind> });
  else updateRecord<Kind>(tx, before, changed);
}
