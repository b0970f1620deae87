/**
 * Consecutive entries as one record, for encrypted segments: setting up the cipher takes longer
 * than everything else that is done for a small entry.
 */
import type { Entry } from "../../core/message.js";
import type { LogRecord } from "./record.js";

/** At most this much is decrypted to read one small entry. */
const GROUP_BYTES_MAX = 64 * 1024;

export function groupEntries(records: readonly LogRecord[]): LogRecord[] {
  const grouped: LogRecord[] = [];
  let open: { index: number; term: number; contents: Uint8Array[] } | undefined;
  let bytes = 0;
  for (const record of records) {
    const entry = record.kind === "entry" ? record.entry : undefined;
    if (entry?.kind !== "data" || entry.data.length > GROUP_BYTES_MAX) {
      grouped.push(record);
      open = undefined;
      continue;
    }
    const { data, index, term } = entry;
    bytes += data.length;
    if (
      open?.term === term &&
      open.index + open.contents.length === index &&
      bytes <= GROUP_BYTES_MAX
    ) {
      open.contents.push(data);
      continue;
    }
    open = { index, term, contents: [data] };
    bytes = data.length;
    grouped.push({ kind: "entry-group", ...open });
  }
  return grouped;
}

/** @returns undefined if the record does not have this entry */
export function entryIn(record: LogRecord, index: number): Entry | undefined {
  if (record.kind === "entry") return record.entry.index === index ? record.entry : undefined;
  if (record.kind !== "entry-group") return undefined;
  const data = record.contents[index - record.index];
  return data && { kind: "data", index, term: record.term, data };
}
