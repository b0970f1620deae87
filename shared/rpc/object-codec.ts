/**
 * Model objects as protobuf messages. An object's fields stand in the protocol file and in its type,
 * nowhere else: the conversion is derived from the message's descriptor.
 *
 * - A property has the field's name in camel case; an absent field is an absent property.
 * - `spec_json` holds the property `spec` as JSON, including fields that this release does not know.
 * - A field that a later format of the state added is absent while it has its default, so that older
 *   objects read as the same objects, with the same hash.
 * - An enum value is its name in lower case without the prefix: `OBSERVED_RUNNING` is `running`.
 *
 * `ObjectRules` lists what differs from that.
 */
import { assert, AssertionError } from "../errors/assert.js";
import {
  appendEach,
  appendMap,
  appendMessage,
  appendScalar,
  type AppendValue,
} from "./append-value.js";
import { intern } from "./intern.js";
import { ProtoWriter } from "./proto-writer.js";
import {
  enumNumbers,
  type FieldDescriptor,
  isSet,
  messageDescriptor,
  resolveTypeName,
  untypedMessage,
} from "./protos.js";
import { formatOfField, isEmpty, isLaterField } from "./state-format.js";

export interface MessageRules {
  /**
   * `union`: a message with one `oneof`, whose member `assign_task` is `{ kind: "assign-task", … }`.
   * A member that this release does not know reads as undefined.
   */
  readonly form?: "union";
  /** Lists that the object leaves out when they are empty; all others are always present. */
  readonly optionalLists?: readonly string[];
  /** Fields whose property has another name or form, by the field's name in camel case. */
  readonly fields?: Readonly<Record<string, FieldRule>>;
}

export interface FieldRule {
  readonly property: string;
  /** Undefined leaves the property out. */
  readonly read: (value: unknown) => unknown;
  readonly write: (value: unknown) => unknown;
}

/** The rules, by the message's full name. */
export type ObjectRules = Readonly<Record<string, MessageRules>>;

/** A message as protobufjs takes and returns it. */
export type WireObject = Record<string, unknown>;

export interface ObjectConverter<T> {
  /** Encodes the fields, without a length, several times as fast as protobufjs. */
  append(writer: ProtoWriter, object: T): void;
  toMessage(object: T): WireObject;
  fromMessage(message: WireObject): T;
}

export interface ObjectCodec<T> {
  encode(object: T): Uint8Array;
  /** @throws Error where the bytes are no such message. */
  decode(bytes: Uint8Array): T;
}

/**
 * Matches the fields whose values many objects share, so that one copy of each value is kept in memory.
 * These include the ids, except for `taskId` and `networkId`.
 */
const SHARED_TEXTS = /(^(message|error|relieves|kind)|[^k]Id)$/;

export function objectCodec<T extends object>(
  fullName: string,
  rules: ObjectRules = {},
): ObjectCodec<T> {
  const type = untypedMessage<WireObject>(fullName);
  const converter = objectConverter<T>(fullName, rules);
  const writer = new ProtoWriter();
  return {
    encode(object) {
      writer.reset();
      converter.append(writer, object);
      // A copy from Node's pool: a snapshot would otherwise allocate memory for each object.
      return Buffer.from(writer.since(0));
    },
    decode: (bytes) => converter.fromMessage(type.decode(bytes)),
  };
}

export function objectConverter<T extends object>(
  fullName: string,
  rules: ObjectRules = {},
): ObjectConverter<T> {
  return new Converters(rules).of(fullName) as unknown as ObjectConverter<T>;
}

interface Converter {
  append(writer: ProtoWriter, object: WireObject): void;
  toMessage(object: WireObject): WireObject;
  fromMessage(message: WireObject): WireObject | undefined;
}

interface FieldConverter {
  readonly name: string;
  readonly property: string;
  /** Whether the property is left out while it has its default value. */
  readonly isOptional: boolean;
  readonly read: (value: unknown) => unknown;
  readonly write: (value: unknown) => unknown;
  readonly append: AppendValue;
}

/**
 * Keeps a converter for each message type. Each is made on first use, because messages may contain
 * themselves.
 */
class Converters {
  readonly #rules: ObjectRules;
  readonly #made = new Map<string, Converter>();

  constructor(rules: ObjectRules) {
    this.#rules = rules;
  }

  of(fullName: string): Converter {
    const known = this.#made.get(fullName);
    if (known !== undefined) return known;
    const isUnion = this.#rules[fullName]?.form === "union";
    const made = isUnion ? this.#union(fullName) : this.#plain(fullName);
    this.#made.set(fullName, made);
    return made;
  }

  #plain(fullName: string): Converter {
    let made: readonly FieldConverter[] | undefined;
    const fields = (): readonly FieldConverter[] => (made ??= this.#fieldsOf(fullName));
    return {
      append(writer, object) {
        for (const { property, isOptional, append } of fields()) {
          const value = object[property];
          if (value === undefined) continue;
          if (isOptional && isEmpty(value)) writer.markInexact();
          else append(writer, value);
        }
      },
      toMessage(object) {
        const message: WireObject = {};
        for (const { name, property, write } of fields()) {
          const value = object[property];
          if (value !== undefined) message[name] = write(value);
        }
        return message;
      },
      fromMessage(message) {
        const object: WireObject = {};
        for (const { name, property, isOptional, read } of fields()) {
          const value = message[name];
          if (!isSet(value) || (isOptional && isEmpty(value))) continue;
          const converted = read(value);
          if (converted !== undefined) object[property] = converted;
        }
        return object;
      },
    };
  }

  /**
   * The member's own properties follow `kind`; a member that is an object of the state (`create_task`
   * is a `Task`) stands under that object's name.
   */
  #union(fullName: string): Converter {
    const members = messageDescriptor(fullName).field.map(({ name, number, typeName }) => {
      const type = resolveTypeName(fullName, typeName);
      const typeAsName = uncapitalized(type.slice(type.lastIndexOf(".") + 1));
      const kind = name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
      const property = typeAsName === name ? undefined : typeAsName;
      return { name, number, kind, property, type, converter: this.of(type) };
    });
    const byKind = new Map(members.map((member) => [member.kind, member]));
    const memberOf = (object: WireObject): (typeof members)[number] => {
      const member = byKind.get(object["kind"] as string);
      assert(member !== undefined, `${fullName} has no member ${String(object["kind"])}`);
      return member;
    };
    const contentOf = (object: WireObject, property: string | undefined): WireObject =>
      property === undefined ? object : (object[property] as WireObject);
    return {
      append(writer, object) {
        const { converter, number, property } = memberOf(object);
        appendMessage(writer, number, converter, contentOf(object, property));
      },
      toMessage(object) {
        const { converter, name, property } = memberOf(object);
        return { [name]: converter.toMessage(contentOf(object, property)) };
      },
      fromMessage(message) {
        const member = members.find(({ name }) => isSet(message[name]));
        if (member === undefined) return undefined;
        const { converter, kind, name, property } = member;
        const content = converter.fromMessage(message[name] as WireObject);
        return property === undefined ? { kind, ...content } : { kind, [property]: content };
      },
    };
  }

  #fieldsOf(fullName: string): readonly FieldConverter[] {
    const { field, nestedType } = messageDescriptor(fullName);
    const { fields = {}, optionalLists = [] } = this.#rules[fullName] ?? {};
    return field.map((descriptor) => {
      const { label, name, typeName } = descriptor;
      const isMap = nestedType.some((nested) => nested.name === typeName);
      const isList = label === "LABEL_REPEATED" && !isMap;
      const value = isMap ? SAME : this.#valueOf(fullName, descriptor);
      const derived = {
        property: isJson(descriptor) ? name.slice(0, -"Json".length) : name,
        read: isList && value !== SAME ? each(value.read) : value.read,
        write: isList && value !== SAME ? each(value.write) : value.write,
      };
      const isOptional = optionalLists.includes(name) || isLaterField(fullName, descriptor);
      const rule = { ...derived, ...fields[name] };
      const append = isMap
        ? appendMap(descriptor)
        : this.#appendField(fullName, descriptor, fields[name]?.write ?? value.write);
      return { name, isOptional, ...rule, append: isList ? appendEach(append) : append };
    });
  }

  /** @param write converts the property to the field's value; not used for nested messages. */
  #appendField(scope: string, field: FieldDescriptor, write: FieldConverter["write"]): AppendValue {
    const { label, number, type, typeName } = field;
    const format = formatOfField(scope, field);
    // Elements of a list are written even if they are empty.
    const isExplicit = label === "LABEL_REPEATED" || isOptionalField(scope, field);
    const append = ((): AppendValue => {
      if (type === "TYPE_MESSAGE") {
        const converter = this.of(resolveTypeName(scope, typeName));
        return (writer, value) => {
          appendMessage(writer, number, converter, value as WireObject);
        };
      }
      const put = appendScalar(type, number, isExplicit ? "explicit" : "implicit");
      if (write === same || write === COUNTER.write) return put;
      return (writer, value) => {
        put(writer, write(value));
      };
    })();
    if (format === 1) return append;
    const isLater = isLaterField(scope, field);
    return (writer, value) => {
      if (isLater && isEmpty(value)) return;
      writer.raiseFormat(format);
      append(writer, value);
    };
  }

  #valueOf(scope: string, field: FieldDescriptor): Pick<FieldConverter, "read" | "write"> {
    switch (field.type) {
      case "TYPE_MESSAGE": {
        const converter = this.of(resolveTypeName(scope, field.typeName));
        return {
          read: (value) => converter.fromMessage(value as WireObject),
          write: (value) => converter.toMessage(value as WireObject),
        };
      }
      case "TYPE_ENUM":
        return enumConverter(enumNumbers(resolveTypeName(scope, field.typeName)));
      case "TYPE_STRING":
        if (isJson(field)) return JSON_TEXT;
        return SHARED_TEXTS.test(field.name) ? SHARED_TEXT : SAME;
      case "TYPE_UINT32":
      case "TYPE_UINT64":
        return COUNTER;
      default:
        return SAME;
    }
  }
}

type ValueConverter = Pick<FieldConverter, "read" | "write">;

const same = (value: unknown): unknown => value;
const SAME: ValueConverter = { read: same, write: same };

/** Specs were validated before they came into the log: they are parsed, and not checked again. */
const JSON_TEXT: ValueConverter = {
  read: (value) => JSON.parse(value as string) as unknown,
  write: (value) => JSON.stringify(value),
};

const SHARED_TEXT: ValueConverter = { read: (value) => intern(value as string), write: same };

/** protobufjs would take a negative or broken number for another one. */
const COUNTER: ValueConverter = {
  read: same,
  write(value) {
    if (Number.isSafeInteger(value) && (value as number) >= 0) return value;
    throw new AssertionError(`${String(value)} is no whole number from 0 to 2^53`);
  },
};

/** A number that this release does not know reads as the nearest known value below it. */
function enumConverter(numbers: Readonly<Record<string, number>>): ValueConverter {
  const ascending = Object.entries(numbers)
    .map(([name, number]) => ({ name: name.slice(name.indexOf("_") + 1).toLowerCase(), number }))
    .sort((a, b) => a.number - b.number);
  const byNumber = new Map(ascending.map(({ name, number }) => [number, name]));
  const byName = new Map(ascending.map(({ name, number }) => [name, number]));
  return {
    read: (value) =>
      byNumber.get(value as number) ??
      ascending.findLast(({ number }) => number < (value as number))?.name,
    write(value) {
      const number = byName.get(value as string);
      assert(number !== undefined, `${String(value)} is no value of the enum`);
      return number;
    },
  };
}

function each(convert: (value: unknown) => unknown): (values: unknown) => unknown {
  return (values) => (values as readonly unknown[]).map(convert);
}

/** protobufjs declares an `optional` field as a oneof named after it. */
function isOptionalField(message: string, { name }: FieldDescriptor): boolean {
  return messageDescriptor(message).oneofDecl.some((oneof) => oneof.name === `_${name}`);
}

function isJson({ name, type }: FieldDescriptor): boolean {
  return type === "TYPE_STRING" && name.endsWith("Json");
}

function uncapitalized(name: string): string {
  return name.charAt(0).toLowerCase() + name.slice(1);
}
