/** Reads entries from the segments: for the replay at startup, and for lagging members. */
import { assert } from "../../../shared/errors/assert.js";
import type { Entry } from "../core/message.js";
import { DamagedLogError } from "../files/log-errors.js";
import { entryIn } from "./core/entry-groups.js";
import type { EntryIndex, EntryPosition } from "./core/entry-index.js";
import { byteView, type LogRecord, readHeader, readPayload } from "./core/record.js";
import type { Segment } from "./segment.js";

export interface EntryRange {
  readonly from: number;
  /** Exclusive. */
  readonly to: number;
  readonly maxBytes: number;
}

interface Source {
  readonly entries: EntryIndex;
  readonly segment: (number: number) => Segment | undefined;
}

/**
 * Reads once, from one segment.
 * @returns consecutive entries from `from` on: at least one, and as many as `maxBytes` allow.
 * @throws DamagedLogError
 */
export async function readEntries(source: Source, range: EntryRange): Promise<Entry[]> {
  const run = positionsOfRun(source.entries, range);
  const first = run[0];
  const last = run.at(-1);
  assert(first !== undefined && last !== undefined, `entry ${range.from} is not in the log`);
  const segment = source.segment(first.segment);
  assert(segment !== undefined, `segment ${first.segment} is gone, entry ${range.from} is not`);
  const bytes = await segment.read(first.offset, last.endOffset - first.offset);
  const records = byteView(bytes);
  const recordAt = (offset: number): LogRecord | "altered" | undefined => {
    const place = { segment: segment.number, offset, cipher: segment.cipher };
    const header = readHeader(records, offset - first.offset, place);
    return header && readPayload(records, offset - first.offset, header, place);
  };
  let record: ReturnType<typeof recordAt>;
  return run.map((position, i) => {
    // The entries of a group share their record.
    if (position.offset !== run[i - 1]?.offset) record = recordAt(position.offset);
    const entry = typeof record === "object" ? entryIn(record, position.index) : undefined;
    if (entry !== undefined) return entry;
    const { path: file } = segment;
    const expected = `entry ${position.index} with the right checksum`;
    throw new DamagedLogError({ file, offset: position.offset, expected });
  });
}

/** Consecutive entries of one segment; other records may lie between them. */
function positionsOfRun(entries: EntryIndex, { from, to, maxBytes }: EntryRange): EntryPosition[] {
  const first = entries.position(from);
  if (first === undefined) return [];
  const run = [first];
  for (let index = from + 1; index < to; index++) {
    const next = entries.position(index);
    if (next?.segment !== first.segment || next.endOffset - first.offset > maxBytes) break;
    run.push(next);
  }
  return run;
}
