/** The semantics of values in Go templates: truth, equality, order and formatting. */
import { compareText } from "../../core/compare-text.js";
import { TemplateError } from "./syntax.js";

/**
 * Defines how objects behave. A Go struct has all its fields even when unset, and is true even when
 * empty; a map only has its keys.
 */
export interface ObjectModel {
  /** @throws TemplateError if the object has no such field */
  field(object: object, name: string): unknown;
  isStruct(object: object): boolean;
}

/** An object that is formatted as a Go struct, and true even when empty. */
export class GoStruct {
  constructor(fields: object) {
    Object.assign(this, fields);
  }

  format(): string {
    return `{${Object.values(this).map(formatValue).join(" ")}}`;
  }
}

/** Plain maps. A missing key is an error, so that misspelt names are noticed. */
export const MAP_MODEL: ObjectModel = {
  field(object, name) {
    if (Object.hasOwn(object, name)) return (object as Record<string, unknown>)[name];
    throw new TemplateError(`no field "${name}" (there are: ${Object.keys(object).join(", ")})`);
  },
  isStruct: (object) => object instanceof GoStruct,
};

/** A value with a Go type of its own, such as a struct or a duration. */
export abstract class GoValue {
  /** The value for comparisons and numeric formats; undefined if it is no number. */
  get number(): number | undefined {
    return undefined;
  }

  get isTrue(): boolean {
    return true;
  }

  /** A field, or the result of a method; a function for a method with arguments. */
  abstract field(name: string): unknown;

  abstract toString(): string;
}

export function isTrue(value: unknown, model: ObjectModel): boolean {
  if (value instanceof GoValue) return value.isTrue;
  if (Array.isArray(value)) return value.length > 0;
  if (typeof value === "object" && value !== null) {
    return model.isStruct(value) || Object.keys(value).length > 0;
  }
  return Boolean(value);
}

/** Go's `%v`. */
export function formatValue(value: unknown): string {
  if (value === undefined) return "<no value>";
  if (value === null) return "<nil>";
  if (value instanceof GoValue) return value.toString();
  if (Array.isArray(value)) return `[${value.map(formatValue).join(" ")}]`;
  if (value instanceof GoStruct) return value.format();
  if (typeof value === "object") {
    const entries = Object.entries(value).toSorted(([a], [b]) => compareText(a, b));
    return `map[${entries.map(([key, item]) => `${key}:${formatValue(item)}`).join(" ")}]`;
  }
  // Only numbers and booleans are left.
  return typeof value === "string" ? value : JSON.stringify(value);
}

/** @throws TemplateError if the values have no common order */
export function compare(first: unknown, second: unknown): number {
  const a = plain(first);
  const b = plain(second);
  if (typeof a === "number" && typeof b === "number") return a - b;
  if (typeof a === "string" && typeof b === "string") return compareText(a, b);
  throw new TemplateError(
    `incompatible types for comparison: ${formatValue(a)} and ${formatValue(b)}`,
  );
}

/** @throws TemplateError for basic values of different types, such as `1` and `"1"` */
export function sameValue(first: unknown, second: unknown): boolean {
  const a = plain(first);
  const b = plain(second);
  if (isBasic(a) && isBasic(b) && typeof a !== typeof b)
    throw new TemplateError(
      `incompatible types for comparison: ${JSON.stringify(a)} and ${JSON.stringify(b)}`,
    );
  return a === b || ((a ?? null) === null && (b ?? null) === null);
}

function isBasic(value: unknown): boolean {
  return ["string", "number", "boolean"].includes(typeof value);
}

/** A duration or a time as its number. */
export function plain(value: unknown): unknown {
  return value instanceof GoValue ? (value.number ?? value) : value;
}

/** The iterations of `range`: elements with their indexes, or map entries sorted by key. */
export function entriesOf(value: unknown): [index: unknown, element: unknown][] {
  if (value === undefined || value === null) return [];
  if (Array.isArray(value)) return value.map((element, index) => [index, element]);
  if (typeof value === "number") return Array.from({ length: value }, (_, index) => [index, index]);
  if (typeof value === "object") {
    return Object.entries(value).toSorted(([a], [b]) => compareText(a, b));
  }
  throw new TemplateError(`range can't iterate over ${formatValue(value)}`);
}
