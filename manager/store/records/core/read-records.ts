/** Finds records by kind and key, and in the store's events. */
import type { RecordKind, StoredRecord } from "../../../../shared/records/record.js";
import type { StoreEvent } from "../../core/change.js";
import type { StoreView } from "../../core/view.js";
import {
  recordInSecret,
  recordsInSecrets,
} from "../../earlier-releases/core/records-in-secrets.js";

export function findRecord<Kind extends RecordKind>(
  view: StoreView,
  kind: Kind,
  key: string,
): StoredRecord<Kind> | undefined {
  const id = `${kind}/${key}`;
  return (view.record(id) ?? recordsInSecrets(view).get(id)) as StoredRecord<Kind> | undefined;
}

/** The records of these kinds, ordered by kind and key. */
export function listRecords<Kind extends RecordKind>(
  view: StoreView,
  ...kinds: readonly Kind[]
): StoredRecord<Kind>[] {
  return [...view.records(), ...recordsInSecrets(view).values()]
    .filter((record) => kinds.some((kind) => kind === record.kind))
    .sort((a, b) => (a.id < b.id ? -1 : 1)) as StoredRecord<Kind>[];
}

export interface RecordChange extends Pick<StoredRecord, "key" | "kind" | "uid"> {
  readonly before: StoredRecord | undefined;
  readonly after: StoredRecord | undefined;
}

/** @returns undefined for the events of other objects */
export function recordChange(event: StoreEvent): RecordChange | undefined {
  if (event.type !== "record" && event.type !== "secret") return undefined;
  const before = event.type === "record" ? event.before : recordInSecret(event.before);
  const after = event.type === "record" ? event.after : recordInSecret(event.after);
  const record = after ?? before;
  return record && { kind: record.kind, key: record.key, uid: record.uid, before, after };
}
