/**
 * Building blocks of the Docker API's schemas.
 *
 * Every schema accepts and keeps unknown fields (`additionalProperties` stays open), as Docker
 * does. Static types describe the *canonical* value: no `null`, no `""` for an unset choice.
 * `canonical-form.ts` converts JSON from Go clients to that form before validation.
 */
import {
  type TInteger,
  type TLiteral,
  type TObject,
  type TOptional,
  type TProperties,
  type TRecord,
  type TSchema,
  type TString,
  type TUnion,
  Type,
} from "@sinclair/typebox";

/** The first integer beyond each of Go's types; larger JSON numbers are rejected, as in Go. */
const PAST_INT64 = 2 ** 63;
const PAST_UINT64 = 2 ** 64;
const UINT32_MAX = 2 ** 32 - 1;

export const Text = Type.String();
export const Flag = Type.Boolean();
export const TextList = Type.Array(Text);
export const TextMap = mapOf(Text);

/**
 * Go's `int64` and `int`. JavaScript numbers are exact only up to 2^53; larger values are rounded.
 */
export const Int64: TInteger = Type.Integer({ minimum: -PAST_INT64, exclusiveMaximum: PAST_INT64 });
export const Uint64: TInteger = Type.Integer({ minimum: 0, exclusiveMaximum: PAST_UINT64 });
export const Uint32: TInteger = Type.Integer({ minimum: 0, maximum: UINT32_MAX });

/** A duration in nanoseconds: the JSON form of Go's `time.Duration`. */
export const Nanoseconds = Int64;

/** RFC 3339 with up to nine digits of a second; Go's zero time is `0001-01-01T00:00:00Z`. */
export const Timestamp = Text;

/** Bytes in base64: the JSON form of Go's `[]byte`. */
export const Base64 = Text;

type AllOptional<T extends TProperties> = { [K in keyof T]: TOptional<T[K]> };

/**
 * A map with arbitrary keys. (TypeBox's default key pattern, `^(.*)$`, does not match keys with a
 * line break, so their values would not be validated.)
 */
export function mapOf<T extends TSchema>(values: T): TRecord<TString, T> {
  return Type.Record(Type.String({ pattern: "^" }), values);
}

/** An object with only optional properties, as Go's decoder treats nearly every struct. */
export function struct<T extends TProperties>(properties: T): TObject<AllOptional<T>> {
  return Type.Object(allOptional(properties));
}

/**
 * A response object: the server always writes `always`, and `sometimes` only if there is a value.
 */
export function reply<A extends TProperties, S extends TProperties>(
  always: A,
  sometimes: S,
): TObject<A & AllOptional<S>> {
  return Type.Object({ ...always, ...allOptional(sometimes) });
}

type Literals<V extends readonly string[]> = { -readonly [I in keyof V]: TLiteral<V[I]> };

/** A string enum. */
export function choice<const V extends readonly string[]>(...words: V): TUnion<Literals<V>> {
  // `map` returns exactly this tuple, but its type does not express that.
  return Type.Union(words.map((word) => Type.Literal(word))) as unknown as TUnion<Literals<V>>;
}

function allOptional<T extends TProperties>(properties: T): AllOptional<T> {
  const entries = Object.entries(properties).map(([name, schema]) => [name, Type.Optional(schema)]);
  return Object.fromEntries(entries) as AllOptional<T>;
}

/**
 * For `satisfies`, where a spec is written or translated field by field: the compiler then names each
 * such place that lacks a new field.
 */
export type EveryField<Spec, Elsewhere extends keyof Spec = never> = Readonly<
  Record<Exclude<keyof Spec, Elsewhere>, unknown>
>;
