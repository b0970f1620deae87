/** Creates, changes and removes records within a transaction. */
import { createHash } from "node:crypto";

import type { SecretId } from "../../../shared/model/ids.js";
import { canonicalText } from "../../../shared/model/stable-hash.js";
import type { Facts, RecordKind, StoredRecord } from "../../../shared/records/record.js";
import { isReadableByManagers, RECORDS_FORMAT } from "../core/manager-formats.js";
import { secretOfRecord } from "../earlier-releases/core/records-in-secrets.js";
import type { Transaction } from "../store-access.js";
import { findRecord } from "./core/read-records.js";

/** A `uid` is as long as the ids of all other objects. */
const UID_LENGTH = 25;

export type RecordWriter = Pick<Transaction, "apply" | "atMs" | "view">;

export interface NewRecord<Kind extends RecordKind> {
  readonly kind: Kind;
  readonly key: string;
  readonly facts: Facts<Kind>;
  readonly privateText?: string | Uint8Array;
}

/** The facts to change. The value undefined removes an optional fact. */
export type ChangedFacts<Kind extends RecordKind> = {
  readonly [Name in keyof Facts<Kind>]?: Facts<Kind>[Name] | undefined;
};

/**
 * Replaces the record with the same kind and key, if there is one.
 * @throws InvalidArgumentError the facts do not match the schema of the kind
 * @throws FailedPreconditionError a manager is too old for records
 */
export function createRecord<Kind extends RecordKind>(
  tx: RecordWriter,
  { facts, key, kind, privateText = "" }: NewRecord<Kind>,
): void {
  removeRecord(tx, kind, key);
  const id = `${kind}/${key}`;
  const times = { version: tx.view.sequence + 1, createdAtMs: tx.atMs, updatedAtMs: tx.atMs };
  const uid = sha256(`${times.version} ${tx.atMs} ${id}`).slice(0, UID_LENGTH);
  const data = Buffer.from(privateText).toString("base64");
  const storedRecord = { id, uid, kind, key, facts, ...times, data } as StoredRecord;
  const secret = isReadableByManagers(tx.view, RECORDS_FORMAT)
    ? undefined
    : secretOfRecord(storedRecord, sha256(key));
  if (secret === undefined) tx.apply({ kind: "put-record", storedRecord });
  else tx.apply({ kind: "create-secret", secret: { id: uid as SecretId, ...times, ...secret } });
}

/**
 * Changes some facts and keeps the others. It writes nothing if they are the same, or if the record
 * has been removed or replaced since it was read.
 * @throws InvalidArgumentError the facts do not match the schema of the kind
 */
export function updateRecord<Kind extends RecordKind>(
  tx: RecordWriter,
  { key, kind, uid }: { readonly kind: Kind; readonly key: string; readonly uid: string },
  changed: ChangedFacts<Kind>,
): void {
  const before = findRecord<RecordKind>(tx.view, kind, key);
  if (before?.uid !== uid) return;
  const facts = { ...before.facts, ...changed };
  if (canonicalText(facts) === canonicalText(before.facts)) return;
  const { isMigrated: _isMigrated, ...kept } = before;
  const storedRecord = { ...kept, facts, version: tx.view.sequence + 1 } as StoredRecord;
  const secret = tx.view.record(before.id) ? undefined : secretOfRecord(storedRecord, sha256(key));
  if (secret === undefined) tx.apply({ kind: "put-record", storedRecord });
  else tx.apply({ kind: "update-secret", secretId: uid as SecretId, spec: secret.spec });
}

/** Writes nothing if there is no such record. */
export function removeRecord(tx: RecordWriter, kind: RecordKind, key: string): void {
  const record = findRecord(tx.view, kind, key);
  if (record === undefined) return;
  if (tx.view.record(record.id)) tx.apply({ kind: "remove-record", recordId: record.id });
  else tx.apply({ kind: "remove-secret", secretId: record.uid as SecretId });
}

function sha256(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}
