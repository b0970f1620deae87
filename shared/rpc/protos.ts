/** The protocol files, loaded once. Messages are looked up by their full name. */
import protobuf from "protobufjs/light.js";

import { assert } from "../errors/assert.js";
import { readProtoFiles } from "./proto-files.mjs";
import type { Codec } from "./rpc-method.js";

const PLAIN_OBJECTS = { longs: Number, defaults: true, arrays: true, objects: true } as const;

/** What a message consists of, in the form of protobuf's `DescriptorProto`. */
export interface MessageDescriptor {
  readonly name: string;
  readonly field: readonly FieldDescriptor[];
  readonly nestedType: readonly { readonly name: string }[];
  readonly oneofDecl: readonly { readonly name: string }[];
}

export interface FieldDescriptor {
  /** The name, in camel case. */
  readonly name: string;
  readonly number: number;
  readonly label: "LABEL_OPTIONAL" | "LABEL_REPEATED";
  readonly type: `TYPE_${string}`;
  /** The name of a message or an enum. */
  readonly typeName: string;
}

/**
 * Returns an untyped codec, for code that is driven by the descriptors. `protocol.ts` has the
 * messages with their types.
 * @param fullName such as `skep.state.v1.Command`
 */
export function untypedMessage<T extends object>(fullName: string): Codec<T> {
  const type = messageNamed(fullName);
  return {
    // The writer of protobufjs allocates buffers on Node, which the type of `finish` does not say.
    encode: (message) => type.encode(type.fromObject(message)).finish(),
    // protobufjs has another reader for plain arrays, which reads broken UTF-8 differently: the same
    // bytes must read the same.
    decode: ({ buffer, byteOffset, length }) =>
      type.toObject(type.decode(Buffer.from(buffer, byteOffset, length)), PLAIN_OBJECTS) as T,
  };
}

export function messageDescriptor(fullName: string): MessageDescriptor {
  const { fieldsArray: fields, oneofsArray: oneofs } = messageNamed(fullName);
  const maps = fields.filter((field) => field instanceof protobuf.MapField);
  return {
    name: fullName.slice(fullName.lastIndexOf(".") + 1),
    field: fields.map(fieldDescriptor),
    nestedType: maps.map((field) => ({ name: entryName(field) })),
    oneofDecl: oneofs.map(({ name }) => ({ name })),
  };
}

function fieldDescriptor(field: protobuf.Field): FieldDescriptor {
  const { name, id: number, resolvedType } = field.resolve();
  if (field instanceof protobuf.MapField) {
    const typeName = entryName(field);
    return { name, number, label: "LABEL_REPEATED", type: "TYPE_MESSAGE", typeName };
  }
  const label = field.repeated ? "LABEL_REPEATED" : "LABEL_OPTIONAL";
  if (resolvedType === null) {
    return { name, number, label, type: `TYPE_${field.type.toUpperCase()}`, typeName: "" };
  }
  const type = resolvedType instanceof protobuf.Enum ? "TYPE_ENUM" : "TYPE_MESSAGE";
  return { name, number, label, type, typeName: resolvedType.name };
}

/** A map is a list of messages of this nested type, as protobuf's specification has it. */
function entryName({ name }: protobuf.Field): string {
  return `${name.charAt(0).toUpperCase()}${name.slice(1)}Entry`;
}

/** @param path `/package.Service/Method` @returns the full names of its messages */
export function methodDescriptor(path: string): {
  readonly kind: "stream" | "unary";
  readonly request: string;
  readonly response: string;
} {
  const [, serviceName = "", name = ""] = path.split("/");
  const service = definitions().get(serviceName);
  const method = service instanceof protobuf.Service ? service.methods[name] : undefined;
  assert(method !== undefined, `${path} is in no protocol file`);
  return {
    kind: method.requestStream === true ? "stream" : "unary",
    request: method.resolvedRequestType?.fullName.slice(1) ?? "",
    response: method.resolvedResponseType?.fullName.slice(1) ?? "",
  };
}

/** Numbers of an enum by name. */
export function enumNumbers(fullName: string): Readonly<Record<string, number>> {
  const found = definitions().get(fullName);
  assert(found instanceof protobuf.Enum, `${fullName} is in no protocol file`);
  return found.values;
}

/**
 * The full name of a type that a field of a message in `scope` refers to.
 * @param scope full name of the message
 */
export function resolveTypeName(scope: string, typeName: string): string {
  const own = `${scope.slice(0, scope.lastIndexOf("."))}.${typeName.slice(typeName.lastIndexOf(".") + 1)}`;
  if (definitions().has(own)) return own;
  const found = [...definitions().keys()].find((name) => name.endsWith(`.${typeName}`));
  assert(found !== undefined, `${typeName}, a type in ${scope}, is in no protocol file`);
  return found;
}

function messageNamed(fullName: string): protobuf.Type {
  const found = definitions().get(fullName);
  assert(found instanceof protobuf.Type, `${fullName} is in no protocol file`);
  return found;
}

/** Whether a message holds another one: an absent one reads as null. */
export function isSet<T>(field: T | null | undefined): field is T {
  return field !== null && field !== undefined;
}

type Definitions = ReadonlyMap<string, protobuf.ReflectionObject>;

let loaded: Definitions | undefined;

/** Messages and enums by full name. */
function definitions(): Definitions {
  loaded ??= load();
  return loaded;
}

/** This avoids @grpc/proto-loader, whose descriptors take a fifth of the start of `skepd`. */
function load(): Definitions {
  const root = protobuf.Root.fromJSON(readProtoFiles());
  root.resolveAll();
  return new Map(typesIn(root).map((type) => [type.fullName.slice(1), type]));
}

function typesIn(namespace: protobuf.NamespaceBase): protobuf.ReflectionObject[] {
  return namespace.nestedArray.flatMap((child) => [
    child,
    ...(child instanceof protobuf.Namespace || child instanceof protobuf.Type
      ? typesIn(child)
      : []),
  ]);
}
