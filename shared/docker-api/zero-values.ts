/** Adds the fields to a value that Go's types have even if the JSON lacks them. */
import { KindGuard, type TSchema } from "@sinclair/typebox";

/** An absent object stays absent, like a nil pointer. */
export function withZeroValues(schema: TSchema, value: unknown): unknown {
  if (value === undefined) return zeroOf(schema);
  if (KindGuard.IsArray(schema) && Array.isArray(value))
    return value.map((item) => withZeroValues(schema.items, item));
  if (!KindGuard.IsObject(schema)) return value;
  const fields = value as Readonly<Record<string, unknown>>;
  const known = Object.entries(schema.properties).map(
    ([name, field]) => [name, withZeroValues(field, fields[name])] as const,
  );
  return { ...fields, ...Object.fromEntries(known) };
}

function zeroOf(schema: TSchema): unknown {
  if (KindGuard.IsArray(schema)) return [];
  if (KindGuard.IsRecord(schema)) return {};
  if (KindGuard.IsBoolean(schema)) return false;
  if (KindGuard.IsInteger(schema) || KindGuard.IsNumber(schema)) return 0;
  return KindGuard.IsString(schema) || KindGuard.IsUnion(schema) ? "" : undefined;
}
