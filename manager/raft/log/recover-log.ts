/**
 * Opens the log after a restart: reads all segments, truncates a torn write, completes an
 * interrupted change of segment, and rejects everything that a crash cannot explain.
 */
import type { FileCipher } from "../../../shared/ports/file-cipher.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { Disk, DiskFile } from "../disk.js";
import { type DiskEncryption, ENCRYPTION_HEADER_BYTES } from "../encryption/disk-encryption.js";
import { DamagedLogError, headerError } from "../files/log-errors.js";
import { LogState } from "./core/log-state.js";
import { type ScannedRecord, scanSegment, type SegmentScan } from "./core/scan-segment.js";
import {
  decodeSegmentHeader,
  parseSegmentName,
  SEGMENT_HEADER_BYTES,
  type SegmentHeader,
} from "./core/segment-header.js";
import { Segment, type SegmentSizes, syncFolder, UNFINISHED_SUFFIX } from "./segment.js";

export interface RecoveredLog {
  /** Oldest first; the last one is written to. */
  readonly segments: Segment[];
  readonly state: LogState;
}

export interface LogLocation {
  readonly disk: Disk;
  readonly folder: string;
  readonly encryption: DiskEncryption;
  readonly logger: Logger;
  readonly sizes: SegmentSizes;
}

interface OpenedSegment {
  readonly header: SegmentHeader;
  readonly path: string;
  readonly file: DiskFile;
  readonly cipher: FileCipher | undefined;
}

/**
 * @throws DamagedLogError; MissingKeyError, and the log is unchanged; UnimplementedError if a later
 *   release wrote it.
 */
export async function recoverLog(location: LogLocation): Promise<RecoveredLog> {
  const { disk, folder } = location;
  await disk.makeFolder(folder);
  const names = await disk.list(folder);
  const unfinished = names.filter((name) => name.endsWith(UNFINISHED_SUFFIX));
  for (const name of unfinished) await disk.remove(`${folder}/${name}`);
  // A killed process may have left names that are not durable.
  await syncFolder(disk, folder);
  const opened = await openSegments(location, names);
  try {
    return opened.length === 0 ? await createLog(location) : await readSegments(location, opened);
  } catch (error) {
    for (const { file } of opened) await file.close();
    throw error;
  }
}

async function createLog(location: LogLocation): Promise<RecoveredLog> {
  const { disk, encryption, folder, sizes } = location;
  const header = { segment: 1, firstIndex: 1, previousTerm: 0, previousEndBytes: 0 };
  const { growBytes } = sizes;
  const state = new LogState(1, 0);
  const { hardState } = state;
  const created = { folder, header, encryption, hardState, growBytes };
  const first = await Segment.create(disk, created);
  return { segments: [first], state };
}

async function openSegments(
  location: LogLocation,
  names: readonly string[],
): Promise<OpenedSegment[]> {
  const { folder } = location;
  const found = names
    .map((name) => {
      const parsed = parseSegmentName(name);
      return parsed && { ...parsed, path: `${folder}/${name}` };
    })
    .filter((segment) => segment !== undefined);
  found.sort((a, b) => a.segment - b.segment);
  const opened: OpenedSegment[] = [];
  try {
    for (const { segment, firstIndex, path } of found) {
      const expectedNext = (opened.at(-1)?.header.segment ?? segment - 1) + 1;
      if (segment !== expectedNext) {
        throw damaged(path, 0, `segment ${expectedNext} before it, which is missing`);
      }
      const next = await openSegment(location, path);
      opened.push(next);
      const { header } = next;
      if (header.segment !== segment || header.firstIndex !== firstIndex) {
        throw damaged(path, 0, `the header of segment ${segment} from entry ${firstIndex}`);
      }
    }
  } catch (error) {
    for (const { file } of opened) await file.close();
    throw error;
  }
  return opened;
}

async function openSegment(
  { disk, encryption }: LogLocation,
  path: string,
): Promise<OpenedSegment> {
  const file = await disk.open(path, "existing");
  try {
    const header = decodeSegmentHeader(await file.read(0, SEGMENT_HEADER_BYTES));
    if ("problem" in header) throw headerError(path, header);
    const isEncrypted = header.content === "encrypted";
    const cipher = isEncrypted
      ? await encryption.open(path, file, SEGMENT_HEADER_BYTES)
      : undefined;
    return { header, path, file, cipher };
  } catch (error) {
    await file.close();
    throw error;
  }
}

/** Offset of the first record. */
function startBytes({ cipher }: OpenedSegment): number {
  return SEGMENT_HEADER_BYTES + (cipher === undefined ? 0 : ENCRYPTION_HEADER_BYTES);
}

async function readSegments(location: LogLocation, opened: OpenedSegment[]): Promise<RecoveredLog> {
  const { firstIndex, previousTerm } = (opened[0] as OpenedSegment).header;
  const state = new LogState(firstIndex, previousTerm);
  const segments: Segment[] = [];
  let rolled = true;
  for (const [i, segment] of opened.entries()) {
    const next = opened[i + 1];
    const bytes = await segment.file.read(0, await segment.file.size());
    const { header, cipher } = segment;
    const scan = scanSegment(bytes, header.segment, startBytes(segment), cipher);
    checkScan(segment, scan);
    // Nothing is written to a segment before the previous one records that the log continues there.
    if (!rolled && scan.records.length > 1) throw missingRoll(opened[i - 1] as OpenedSegment);
    rolled = checkEnd(segment, scan, next);
    replay(state, segment, scan.records);
    segments.push(await resume(location, segment, { bytes, scan }, next));
  }
  const { commit } = state.hardState;
  if (commit > state.entries.lastIndex) {
    throw damaged((opened.at(-1) as OpenedSegment).path, 0, `entries up to ${commit}`);
  }
  return { segments, state };
}

function checkScan(segment: OpenedSegment, { tail, records }: SegmentScan): void {
  const { path } = segment;
  if (tail.kind === "damaged") throw damaged(path, tail.offset, tail.expected);
  // The hard state was synced before the file got its name.
  if (records[0]?.kind !== "hard-state") {
    throw damaged(path, startBytes(segment), "the hard state at the start of the segment");
  }
}

/**
 * @returns whether the segment records that the log continues in the next; true for the last one.
 */
function checkEnd(segment: OpenedSegment, scan: SegmentScan, next?: OpenedSegment): boolean {
  const roll = scan.records.find(({ kind }) => kind === "rolled");
  if (next === undefined) {
    if (roll === undefined) return true;
    const expected = `segment ${segment.header.segment + 1} after it, which is missing`;
    throw damaged(segment.path, roll.offset, expected);
  }
  const { previousEndBytes } = next.header;
  if (roll?.offset === previousEndBytes) return true;
  if (roll === undefined && scan.endOffset === previousEndBytes) return false;
  throw damaged(segment.path, scan.endOffset, `records up to byte ${previousEndBytes}`);
}

async function resume(
  { disk, sizes, logger }: LogLocation,
  { header, path, file, cipher }: OpenedSegment,
  { bytes, scan }: { readonly bytes: Uint8Array; readonly scan: SegmentScan },
  next?: OpenedSegment,
): Promise<Segment> {
  const { endOffset, provenOffset, tail, records } = scan;
  const identity = { number: header.segment, path, cipher };
  const bounds = { end: endOffset, grow: sizes.growBytes };
  const segment = await Segment.resume(disk, file, identity, bounds);
  if (tail.kind === "torn") {
    const fields = { file: path, offset: endOffset, found: tail.found };
    logger.warn(fields, "truncated the unacknowledged tail of the log");
    await segment.cutBack();
  }
  if (next !== undefined && records.at(-1)?.kind !== "rolled") {
    await segment.write([{ kind: "rolled" }]);
  }
  // Data of a killed process is readable but may not survive a power cut; after a failed sync, data
  // may be readable that no later sync would write. Therefore it is written again.
  await file.write(provenOffset, bytes.subarray(provenOffset, endOffset));
  await segment.sync();
  return segment;
}

/** Replays the records of the next segment. */
function replay(
  state: LogState,
  { path, header }: OpenedSegment,
  records: readonly ScannedRecord[],
): void {
  const expectedNext = state.entries.lastIndex + 1;
  if (header.firstIndex !== expectedNext) {
    throw damaged(path, 0, `a segment that continues with entry ${expectedNext}`);
  }
  for (const record of records) {
    const next = state.entries.lastIndex + 1;
    const isGap = record.kind === "entry" && record.index > next;
    if (isGap) throw damaged(path, record.offset, `entry ${next}`);
    state.apply(header.segment, record);
  }
}

function missingRoll({ path, header }: OpenedSegment): DamagedLogError {
  return damaged(path, 0, `a last record that refers to segment ${header.segment + 1}`);
}

function damaged(file: string, offset: number, expected: string): DamagedLogError {
  return new DamagedLogError({ file, offset, expected });
}
