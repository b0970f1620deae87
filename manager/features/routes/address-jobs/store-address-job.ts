/** Writes the record of an address job, for its keeper and for a run that a user starts. */
import type { ServiceId } from "../../../../shared/model/ids.js";
import { isAddressJob } from "../../../../shared/model/schedule.js";
import type { Service } from "../../../../shared/model/service.js";
import type { AddressJobFacts } from "../../../../shared/records/address-job.js";
import { findRecord } from "../../../store/records/core/read-records.js";
import { createRecord, updateRecord } from "../../../store/records/write-records.js";
import type { Transaction } from "../../../store/store-access.js";
import { factsOfRequestedRun } from "./core/plan-address-job.js";

/** @throws FailedPreconditionError if an address job would run without addresses */
export function acceptAddressRun(tx: Transaction, service: Service): void {
  if (isAddressJob(service.frame))
    storeAddressJob(tx, service.id, factsOfRequestedRun(tx.view, service));
}

export function storeAddressJob(tx: Transaction, key: ServiceId, facts: AddressJobFacts): void {
  const record = findRecord(tx.view, "address-job", key);
  if (record === undefined) createRecord(tx, { kind: "address-job", key, facts });
  else updateRecord(tx, record, facts);
}
