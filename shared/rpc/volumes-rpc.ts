/** The RPC method for the content of volumes (`proto/volumes.proto`), with its messages. */
import { ERROR_CODES, type ErrorCode, InvalidArgumentError } from "../errors/cluster-error.js";
import { isSet, messageType } from "./protos.js";
import { ANY_NODE, type Codec, type StreamMethod, type UnaryMethod } from "./rpc-method.js";
import type { ConnectAgentRequest } from "./stream-target.js";

export interface NewVolume {
  readonly name: string;
  /** What the volume belongs to, `db.1`; empty: nothing. */
  readonly slot: string;
  /** See `VOLUME_RESTORED_LABEL`; empty: none. */
  readonly restoredAt: string;
}

export type VolumeRequest =
  /** `unused`: refuse if a container uses the volume. */
  | { readonly kind: "read"; readonly name: string; readonly unused: boolean }
  | ({ readonly kind: "write" } & NewVolume)
  | { readonly kind: "remove"; readonly name: string };

export type VolumeOrder =
  | VolumeRequest
  | { readonly kind: "content"; readonly bytes: Uint8Array }
  | { readonly kind: "end" };

export type VolumeReply =
  | { readonly kind: "hello"; readonly streamId: string }
  | { readonly kind: "content"; readonly bytes: Uint8Array }
  | { readonly kind: "done"; readonly failure?: VolumeFailure };

export interface VolumeFailure {
  readonly code: ErrorCode;
  readonly message: string;
}

const PACKAGE = "skep.volumes.v1";

/** The agent sends `hello` and answers one order. */
export const TRANSFER_VOLUME: StreamMethod<VolumeReply, VolumeOrder> = {
  kind: "stream",
  path: `/${PACKAGE}.Volumes/Transfer`,
  callers: ANY_NODE,
  request: replyCodec(),
  response: orderCodec(),
};

/**
 * Has the agent of a node open a `TRANSFER_VOLUME` stream to the caller.
 * @throws NoLeaderError; UnavailableError the node has no session; FailedPreconditionError it has no
 *   volumes, or its release gives no access to them
 */
export const CONNECT_VOLUME: UnaryMethod<ConnectAgentRequest, Record<string, never>> = {
  kind: "unary",
  path: `/${PACKAGE}.Volumes/Connect`,
  callers: ["manager"],
  request: messageType(`${PACKAGE}.ConnectRequest`),
  response: messageType(`${PACKAGE}.ConnectResponse`),
};

interface WireReply {
  hello?: { streamId: string } | null;
  content?: Uint8Array | null;
  done?: { errorCode: string; error: string } | null;
}

function replyCodec(): Codec<VolumeReply> {
  const wireType = messageType<WireReply>(`${PACKAGE}.VolumeReply`);
  return {
    encode: (reply) => wireType.encode(replyToWire(reply)),
    decode: (bytes) => replyFromWire(wireType.decode(bytes)),
  };
}

function replyToWire(reply: VolumeReply): WireReply {
  switch (reply.kind) {
    case "hello":
      return { hello: { streamId: reply.streamId } };
    case "content":
      return { content: reply.bytes };
    case "done": {
      const { code: errorCode = "", message: error = "" } = reply.failure ?? {};
      return { done: { errorCode, error } };
    }
  }
}

function replyFromWire({ hello, content, done }: WireReply): VolumeReply {
  if (isSet(hello)) return { kind: "hello", streamId: hello.streamId };
  if (isSet(done)) {
    const { error: message, errorCode } = done;
    if (errorCode === "" && message === "") return { kind: "done" };
    const code = ERROR_CODES.find((known) => known === errorCode) ?? "unavailable";
    return { kind: "done", failure: { code, message } };
  }
  if (isSet(content)) return { kind: "content", bytes: content };
  throw new InvalidArgumentError("unknown kind of reply about a volume");
}

interface WireOrder {
  read?: { name: string; unused: boolean } | null;
  write?: NewVolume | null;
  remove?: { name: string } | null;
  content?: Uint8Array | null;
  end?: object | null;
}

function orderCodec(): Codec<VolumeOrder> {
  const wireType = messageType<WireOrder>(`${PACKAGE}.VolumeOrder`);
  return {
    encode: (order) => wireType.encode(orderToWire(order)),
    decode: (bytes) => orderFromWire(wireType.decode(bytes)),
  };
}

function orderToWire(order: VolumeOrder): WireOrder {
  switch (order.kind) {
    case "read":
      return { read: { name: order.name, unused: order.unused } };
    case "write":
      return { write: { name: order.name, slot: order.slot, restoredAt: order.restoredAt } };
    case "remove":
      return { remove: { name: order.name } };
    case "content":
      return { content: order.bytes };
    case "end":
      return { end: {} };
  }
}

function orderFromWire({ read, write, remove, content, end }: WireOrder): VolumeOrder {
  if (isSet(read)) return { kind: "read", name: read.name, unused: read.unused };
  if (isSet(write))
    return { kind: "write", name: write.name, slot: write.slot, restoredAt: write.restoredAt };
  if (isSet(remove)) return { kind: "remove", name: remove.name };
  if (isSet(end)) return { kind: "end" };
  if (isSet(content)) return { kind: "content", bytes: content };
  throw new InvalidArgumentError("unknown kind of order for a volume");
}
