/** Stores and removes records of any kind. */
import { NotFoundError } from "../../../../shared/errors/cluster-error.js";
import type { StoredRecord } from "../../../../shared/records/record.js";
import type { Draft } from "../draft.js";

/** The proposer sets the version and the time of creation, so that a migration can keep them. */
export function putRecord(draft: Draft, record: StoredRecord): void {
  draft.setRecord(record.id, draft.state.record(record.id), { ...record, updatedAtMs: draft.atMs });
}

export function removeRecord(draft: Draft, id: string): void {
  const record = draft.state.record(id);
  if (record === undefined) throw new NotFoundError("record", id);
  draft.setRecord(id, record, undefined);
}
