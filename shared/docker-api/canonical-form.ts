/**
 * Normalizes JSON from clients to the form that the schemas describe, by the rules of Go's JSON
 * decoder, which clients of Docker's API rely on:
 * - `null` for a known property means that it is absent (Go clients send it for empty lists, maps
 *   and pointers);
 * - so does `""` for a `choice` that has no such value (Go clients send it for fields without
 *   `omitempty`, such as `Order`);
 * - known property names match case-insensitively (the API description says `HealthCheck`, Go
 *   says `Healthcheck`).
 *
 * Unknown properties are kept unchanged. The input is never mutated: a value already in canonical
 * form is returned unchanged.
 */
// `KindGuard` only checks a schema's kind; `TypeGuard` would validate the whole schema at every
// call.
import { KindGuard, type TObject, type TSchema } from "@sinclair/typebox";

export function canonicalForm(schema: TSchema, value: unknown): unknown {
  if (KindGuard.IsObject(schema) && isPlainObject(value)) return canonicalObject(schema, value);
  if (KindGuard.IsArray(schema) && Array.isArray(value)) {
    return unlessSame(
      value,
      value.map((item) => canonicalForm(schema.items, item)),
    );
  }
  if (KindGuard.IsRecord(schema) && isPlainObject(value)) {
    const values = Object.values(schema.patternProperties)[0];
    // Strings have one form, and a pass over very many labels would hold up the manager.
    if (values === undefined || KindGuard.IsString(values)) return value;
    const entries = Object.entries(value).map(
      ([key, v]) => [key, canonicalForm(values, v)] as const,
    );
    return unlessSameEntries(value, entries);
  }
  return value;
}

function canonicalObject(schema: TObject, value: Record<string, unknown>): unknown {
  const spellings = spellingsOf(schema);
  const entries: [string, unknown][] = [];
  for (const [key, propertyValue] of Object.entries(value)) {
    const name = Object.hasOwn(schema.properties, key) ? key : spellings.get(key.toLowerCase());
    const property = name === undefined ? undefined : schema.properties[name];
    if (name === undefined || property === undefined) {
      entries.push([key, propertyValue]);
    } else if (!isAbsent(property, propertyValue)) {
      entries.push([name, canonicalForm(property, propertyValue)]);
    }
  }
  return unlessSameEntries(value, entries);
}

/** A required property is never treated as absent: its `null` stays, and validation rejects it. */
function isAbsent(property: TSchema, propertyValue: unknown): boolean {
  if (!KindGuard.IsOptional(property)) return false;
  if (propertyValue === null || propertyValue === undefined) return true;
  return propertyValue === "" && isChoice(property) && !choicesOf(property).includes("");
}

function isChoice(schema: TSchema): boolean {
  if (KindGuard.IsLiteral(schema)) return true;
  return KindGuard.IsUnion(schema) && schema.anyOf.every((choice) => KindGuard.IsLiteral(choice));
}

/**
 * The values of a `choice`; empty for any other schema. TypeBox represents a choice with one value
 * as a plain literal.
 */
export function choicesOf(schema: TSchema): readonly unknown[] {
  if (KindGuard.IsLiteral(schema)) return [schema.const];
  if (!KindGuard.IsUnion(schema)) return [];
  return schema.anyOf.filter((choice) => KindGuard.IsLiteral(choice)).map((choice) => choice.const);
}

/** Lower-case spelling → property name, computed once per schema. */
const SPELLINGS = new WeakMap<TObject, ReadonlyMap<string, string>>();

function spellingsOf(schema: TObject): ReadonlyMap<string, string> {
  const known = SPELLINGS.get(schema);
  if (known !== undefined) return known;
  const made = new Map(Object.keys(schema.properties).map((name) => [name.toLowerCase(), name]));
  SPELLINGS.set(schema, made);
  return made;
}

function isPlainObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function unlessSame(before: readonly unknown[], after: readonly unknown[]): readonly unknown[] {
  return after.every((item, i) => item === before[i]) ? before : after;
}

function unlessSameEntries(
  before: Record<string, unknown>,
  after: readonly (readonly [string, unknown])[],
): unknown {
  const same =
    after.length === Object.keys(before).length &&
    after.every(([key, value]) => Object.hasOwn(before, key) && before[key] === value);
  // `fromEntries` defines, so that a key named `__proto__` stays an ordinary key.
  return same ? before : Object.fromEntries(after);
}
