/**
 * Makes API objects behave like the Go structs for which Docker's templates are written: an unset
 * field is its zero value, `{{if .Spec.Mode.Global}}` is true for `{}`, and an unknown field is an
 * error.
 */
import type { TSchema } from "@sinclair/typebox";

import { TemplateError } from "../../shared/template/core/syntax.js";
import { MAP_MODEL, type ObjectModel } from "../../shared/template/core/values.js";

/** The relevant parts of a JSON schema. */
interface Shape {
  readonly type?: string;
  readonly properties?: Readonly<Record<string, Shape>>;
  readonly patternProperties?: Readonly<Record<string, Shape>>;
  readonly items?: Shape;
}

export function structModelOf(schema: TSchema, value: unknown): ObjectModel {
  const structs = new WeakMap<object, Shape>();
  mark(schema as Shape, value, structs);
  return {
    isStruct: (object) => structs.has(object),
    field(object, name) {
      const shape = structs.get(object);
      const own = Object.hasOwn(object, name) ? MAP_MODEL.field(object, name) : null;
      if (own !== null) return own;
      if (shape?.properties === undefined) return MAP_MODEL.field(object, name);
      if (Object.hasOwn(shape.properties, name)) return zeroOf(shape.properties[name] ?? {});
      const known = Object.keys(shape.properties).join(", ");
      throw new TemplateError(`no field "${name}" (there are: ${known})`);
    },
  };
}

function mark(shape: Shape, value: unknown, structs: WeakMap<object, Shape>): void {
  if (typeof value !== "object" || value === null) return;
  if (Array.isArray(value)) {
    for (const item of value) mark(shape.items ?? {}, item, structs);
    return;
  }
  if (shape.properties !== undefined) structs.set(value, shape);
  const valueShape = Object.values(shape.patternProperties ?? {})[0] ?? {};
  for (const [name, held] of Object.entries(value)) {
    mark(shape.properties?.[name] ?? valueShape, held, structs);
  }
}

/** Go's zero value of an omitted field. A nested struct is a pointer, hence nil. */
function zeroOf(shape: Shape): unknown {
  if (shape.type === "integer" || shape.type === "number") return 0;
  if (shape.type === "boolean") return false;
  if (shape.type === "array") return [];
  if (shape.type === "object") return shape.properties === undefined ? {} : null;
  return "";
}
