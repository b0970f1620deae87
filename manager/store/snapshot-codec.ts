/**
 * Encodes a snapshot as a byte stream: a header, then every object, each in a length-prefixed
 * frame. Objects in the tables are immutable, so the arrays copied at the start are a consistent
 * snapshot while `apply` continues.
 */
import { type ErrorCode, UnimplementedError } from "../../shared/errors/cluster-error.js";
import type { AuditEntry } from "../../shared/model/audit-entry.js";
import { objectCodec } from "../../shared/rpc/object-codec.js";
import { STATE_FORMAT } from "../../shared/rpc/state-format.js";
import type { ObjectOf, ObjectType, StoreEvent } from "./core/change.js";
import { addObject, findObject, OBJECT_TYPES } from "./core/object-access.js";
import type { ReplicatedState } from "./core/replicated-state.js";
import type { RequestOutcome } from "./core/request-history.js";
import { DamagedSnapshotError, encodeFrames, FrameReader } from "./frames.js";
import { STATE_RULES } from "./state-codec.js";

/** Exactly one field is defined. */
type SnapshotItem = { readonly [Type in ObjectType]?: ObjectOf<Type> } & {
  readonly header?: SnapshotHeader;
  readonly request?: StoredRequest;
};

interface SnapshotHeader {
  readonly format: number;
  readonly sequence: number;
  readonly stateHash: string;
  readonly index: number;
  readonly term: number;
  readonly audit?: readonly AuditEntry[];
}

const itemCodec = objectCodec<SnapshotItem>("skep.state.v1.SnapshotItem", STATE_RULES);

/** Index and term of the last applied log entry. */
export interface LogPosition {
  readonly index: number;
  readonly term: number;
}

/** Captures the state now, and encodes it lazily as the chunks are read. */
export function writeSnapshot(
  replica: ReplicatedState,
  at: LogPosition,
): AsyncIterable<Uint8Array> {
  const { tables, requests, hash, audit } = replica;
  const header: SnapshotHeader = {
    format: tables.format,
    sequence: tables.sequence,
    stateHash: hash.digest(),
    index: at.index,
    term: at.term,
    audit: audit.entries(),
  };
  const frozen = tables.objects();
  const frozenRequests = [...requests.values()];
  function* items(): Iterable<SnapshotItem> {
    yield { header };
    for (const type of OBJECT_TYPES) for (const object of frozen[type]) yield { [type]: object };
    for (const request of frozenRequests) yield { request: requestToMessage(request) };
  }
  return encodeFrames(items(), itemCodec);
}

/**
 * Loads a snapshot into an empty replica.
 * @throws DamagedSnapshotError it is truncated, or its content does not match its header.
 * @throws UnimplementedError a later release wrote it.
 */
export async function readSnapshot(
  replica: ReplicatedState,
  chunks: AsyncIterable<Uint8Array>,
): Promise<LogPosition> {
  const reader = new FrameReader(itemCodec);
  let header: SnapshotHeader | undefined;
  for await (const chunk of chunks) {
    for (const item of reader.read(chunk)) {
      if (header === undefined) header = checkHeader(item);
      else load(replica, item);
    }
  }
  reader.expectEnd();
  if (header === undefined) throw new DamagedSnapshotError("it is empty");
  const hash = replica.hash.digest();
  if (hash !== header.stateHash)
    throw new DamagedSnapshotError(
      `its state has hash ${hash}, its header says ${header.stateHash}`,
    );
  replica.tables.advanceTo(header.sequence);
  replica.tables.raiseFormat(header.format);
  for (const entry of header.audit ?? []) replica.audit.add(entry);
  return { index: header.index, term: header.term };
}

function checkHeader({ header }: SnapshotItem): SnapshotHeader {
  if (header === undefined) throw new DamagedSnapshotError("it has no header");
  if (header.format > STATE_FORMAT)
    throw new UnimplementedError(
      `the snapshot has format ${header.format}, this release reads up to ${STATE_FORMAT}: update this manager`,
    );
  return header;
}

function load({ tables, requests, hash }: ReplicatedState, item: SnapshotItem): void {
  if (item.request !== undefined) {
    const request = requestFromMessage(item.request);
    hash.updateRequest(request, requests.add(request));
    return;
  }
  const type = OBJECT_TYPES.find((known) => item[known] !== undefined);
  const object = type && item[type];
  if (type === undefined || object === undefined)
    throw new DamagedSnapshotError("it contains an object of an unknown kind");
  if (findObject(tables, type, object) !== undefined)
    throw new DamagedSnapshotError("it contains an object twice");
  addObject(tables, type, object);
  hash.update([{ type, after: object } as StoreEvent]);
}

/**
 * The remembered answer to a request, as snapshots hold it: its error has two fields of its own.
 */
interface StoredRequest extends Omit<RequestOutcome, "error"> {
  readonly errorCode?: string;
  readonly errorMessage?: string;
}

function requestToMessage({ error, ...outcome }: RequestOutcome): StoredRequest {
  if (error === undefined) return outcome;
  return { ...outcome, errorCode: error.code, errorMessage: error.message };
}

function requestFromMessage(stored: StoredRequest): RequestOutcome {
  const { errorCode, errorMessage = "", ...outcome } = stored;
  if (errorCode === undefined) return outcome;
  return { ...outcome, error: { code: errorCode as ErrorCode, message: errorMessage } };
}
