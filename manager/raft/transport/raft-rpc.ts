/**
 * The RPC between managers (`proto/raft.proto`). Declared here and not in `shared/`, because only
 * managers use it.
 */
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import { ProtoWriter } from "../../../shared/rpc/proto-writer.js";
import { type Decoded, messageType, methodAt } from "../../../shared/rpc/protocol.js";
import { isSet } from "../../../shared/rpc/protos.js";
import type { Codec, StreamMethod } from "../../../shared/rpc/rpc-method.js";
import type { MemberId } from "../core/member-id.js";
import { readMessage } from "./message-reader.js";
import { type UnaddressedMessage, writeMessage } from "./message-writer.js";

export interface Hello {
  readonly from: MemberId;
  /** The member that the caller intended to reach. */
  readonly to: MemberId;
  /** Address of `from`; empty if it is not known. */
  readonly address: string;
}

export type Frame =
  | { readonly kind: "hello"; readonly hello: Hello }
  | { readonly kind: "messages"; readonly messages: readonly UnaddressedMessage[] }
  | { readonly kind: "ping"; readonly ping: number };

/** 0: the hello was accepted. */
export interface FrameReply {
  readonly pong: number;
}

export const MESSAGES: StreamMethod<Frame, FrameReply> = {
  ...methodAt("/skep.raft.v1.Raft/Messages"),
  callers: ["manager"],
  request: frameCodec(),
};

function frameCodec(): Codec<Frame> {
  const wireType = messageType("skep.raft.v1.Frame");
  const writer = new ProtoWriter();
  return {
    encode(frame) {
      writeFrame(writer, frame);
      return writer.take();
    },
    decode(bytes) {
      const { hello, messages, ping } = wireType.decode(bytes);
      if (messages.length > 0) return { kind: "messages", messages: messages.map(readMessage) };
      if (isSet(hello)) return { kind: "hello", hello: readHello(hello) };
      return { kind: "ping", ping: ping };
    },
  };
}

function writeFrame(writer: ProtoWriter, frame: Frame): void {
  switch (frame.kind) {
    case "hello": {
      const hello = writer.begin(1);
      writeHello(writer, frame.hello);
      writer.end(hello);
      return;
    }
    case "messages":
      for (const message of frame.messages) writeMessage(writer, 2, message);
      return;
    case "ping":
      writer.uint(3, frame.ping);
  }
}

export function writeHello(writer: ProtoWriter, { from, to, address }: Hello): void {
  writer.text(1, from);
  writer.text(2, to);
  writer.text(3, address);
}

export function readHello({ from, to, address }: Decoded<"skep.raft.v1.Hello">): Hello {
  if (from === "" || to === "") throw new InvalidArgumentError("a hello without member ids");
  return { from: from as MemberId, to: to as MemberId, address };
}
