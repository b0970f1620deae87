/** Encoders of single fields: each appends a property's value to a message. */
import { AssertionError } from "../errors/assert.js";
import type { ProtoWriter } from "./proto-writer.js";
import type { FieldDescriptor } from "./protos.js";

export type AppendValue = (writer: ProtoWriter, value: unknown) => void;

/**
 * @param presence `implicit`: an empty value is left out. `explicit`: it is written, as in `optional`
 *   fields and lists.
 */
export function appendScalar(
  type: FieldDescriptor["type"],
  field: number,
  presence: "implicit" | "explicit",
): AppendValue {
  const isExplicit = presence === "explicit";
  switch (type) {
    case "TYPE_STRING":
      return isExplicit
        ? (writer, value) => {
            writer.presentText(field, value as string);
          }
        : (writer, value) => {
            writer.text(field, value as string);
          };
    case "TYPE_UINT32":
    case "TYPE_UINT64":
    case "TYPE_ENUM":
      return isExplicit
        ? (writer, value) => {
            writer.presentUint(field, value as number);
          }
        : (writer, value) => {
            writer.uint(field, value as number);
          };
    case "TYPE_DOUBLE":
      return isExplicit
        ? (writer, value) => {
            writer.presentDouble(field, value as number);
          }
        : (writer, value) => {
            writer.double(field, value as number);
          };
    case "TYPE_BOOL":
      return (writer, value) => {
        if (isExplicit || value === true) writer.presentUint(field, value === true ? 1 : 0);
      };
    case "TYPE_SINT32":
      return (writer, value) => {
        writer.sint(field, value as number);
      };
    default:
      throw new AssertionError(`fields of ${type} cannot be encoded`);
  }
}

export function appendMessage(
  writer: ProtoWriter,
  field: number,
  converter: { append(writer: ProtoWriter, object: Readonly<Record<string, unknown>>): void },
  object: Readonly<Record<string, unknown>>,
): void {
  const begun = writer.beginLong(field);
  converter.append(writer, object);
  writer.endLong(begun);
}

export function appendEach(append: AppendValue): AppendValue {
  return (writer, values) => {
    for (const value of values as readonly unknown[]) append(writer, value);
  };
}

/** Appends a map whose keys and values are strings. */
export function appendMap({ number }: FieldDescriptor): AppendValue {
  return (writer, value) => {
    for (const [key, text] of Object.entries(value as Readonly<Record<string, string>>)) {
      const entry = writer.beginLong(number);
      writer.presentText(1, key);
      writer.presentText(2, text);
      writer.endLong(entry);
    }
  };
}
