/**
 * The messages and methods of `proto/`, with the types that are generated from it: the compiler refuses
 * a name or a field that the protocol does not have.
 */
import type { Messages, Methods } from "#proto";

import type { ClusterId, NetworkId, NodeId, TaskId } from "../model/ids.js";
import { methodDescriptor, untypedMessage } from "./protos.js";
import type { Codec } from "./rpc-method.js";

type MessageName = keyof Messages;

/** What can be encoded as this message. */
export type Encodable<Name extends MessageName> = DeepReadonly<Messages[Name]["input"]>;

/** Absent fields have their default, absent messages are null, and absent `optional` fields are missing. */
export type Decoded<Name extends MessageName> = WithIds<Messages[Name]["output"]>;

type DeepReadonly<T> = T extends Uint8Array | string | number
  ? T
  : { readonly [Field in keyof T]: DeepReadonly<T[Field]> };

/** Fields with these names are ids in every message. */
interface Ids {
  clusterId: ClusterId;
  networkId: NetworkId;
  networkIds: NetworkId[];
  nodeId: NodeId;
  taskId: TaskId;
}

type WithIds<T> = T extends Uint8Array | string | number
  ? T
  : { readonly [Field in keyof T]: Field extends keyof Ids ? Ids[Field] : WithIds<T[Field]> };

export interface MessageType<Name extends MessageName> {
  readonly encode: (message: Encodable<Name>) => Uint8Array;
  /** @throws Error the bytes are no such message */
  readonly decode: (bytes: Uint8Array) => Decoded<Name>;
}

export function messageType<Name extends MessageName>(name: Name): MessageType<Name> {
  return untypedMessage(name) as unknown as MessageType<Name>;
}

/** A codec for values that have another form in the code than in the protocol. */
export function converted<Name extends MessageName, T>(
  name: Name,
  toWire: (value: T) => Encodable<Name>,
  fromWire: (message: Decoded<Name>) => T,
): Codec<T> {
  const { decode, encode } = messageType(name);
  return { encode: (value) => encode(toWire(value)), decode: (bytes) => fromWire(decode(bytes)) };
}

/** The part of a method's declaration that the protocol has. */
export interface ProtocolMethod<Path extends keyof Methods> {
  readonly kind: Methods[Path]["kind"];
  readonly path: Path;
  readonly request: MessageType<Methods[Path]["request"]>;
  readonly response: MessageType<Methods[Path]["response"]>;
}

export function methodAt<Path extends keyof Methods>(path: Path): ProtocolMethod<Path> {
  const { kind, request, response } = methodDescriptor(path);
  const method = {
    kind,
    path,
    request: untypedMessage(request),
    response: untypedMessage(response),
  };
  return method as unknown as ProtocolMethod<Path>;
}
