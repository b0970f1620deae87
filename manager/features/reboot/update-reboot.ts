/** Writes what a client of `cluster reboot` sends to the record of the reboot. */
import type { RebootUpdate } from "../../../shared/docker-api/maintenance.js";
import { REBOOT_KEY } from "../../../shared/records/reboot.js";
import { findRecord } from "../../store/records/core/read-records.js";
import { createRecord, removeRecord, updateRecord } from "../../store/records/write-records.js";
import type { Transaction } from "../../store/store-access.js";
import { planRebootUpdate } from "./core/reboot-lease.js";

/** @throws FailedPreconditionError another client has the lease */
export function updateReboot(tx: Transaction, sent: RebootUpdate): void {
  const record = findRecord(tx.view, "reboot", REBOOT_KEY);
  const facts = planRebootUpdate(record, sent);
  if (facts === undefined) removeRecord(tx, "reboot", REBOOT_KEY);
  else if (record === undefined) createRecord(tx, { kind: "reboot", key: REBOOT_KEY, facts });
  else updateRecord(tx, record, facts);
}
