/** Finds the fields of a value that its schema does not describe. */
import { KindGuard, type TSchema } from "@sinclair/typebox";

import { isZero } from "../../../shared/model/comparable-spec.js";

/**
 * Go's clients send zero values for the fields of later versions, which do not count.
 * @param value in canonical form
 * @returns the path of the first one, such as `ContainerSpec.Devices`
 */
export function unknownField(schema: TSchema, value: unknown): string | undefined {
  if (typeof value !== "object" || value === null) return undefined;
  if (KindGuard.IsArray(schema))
    return Object.values(value)
      .map((item) => unknownField(schema.items, item))
      .find(Boolean);
  if (!KindGuard.IsObject(schema)) return undefined;
  for (const [name, field] of Object.entries(value)) {
    const known = Object.hasOwn(schema.properties, name) ? schema.properties[name] : undefined;
    if (known === undefined && !isZero(field)) return name;
    const below = known && unknownField(known, field);
    if (below !== undefined) return `${name}.${below}`;
  }
  return undefined;
}
