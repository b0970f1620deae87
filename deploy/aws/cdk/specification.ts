/** Checks the resources of a template against the specification that AWS publishes. */
import { loadAwsServiceSpecSync } from "@aws-cdk/aws-service-spec";
import type { PropertyType, ResourceProperties } from "@aws-cdk/service-spec-types";

export interface TemplateResource {
  readonly Type: string;
  readonly Properties?: Readonly<Record<string, unknown>>;
}

const database = loadAwsServiceSpecSync();

/** @returns a line for each unknown resource type or property, missing property, and wrong type */
export function specificationProblems(
  resources: Readonly<Record<string, TemplateResource>>,
): readonly string[] {
  return Object.entries(resources).flatMap(([id, { Properties = {}, Type }]) => {
    const [known] = database.lookup("resource", "cloudFormationType", "equals", Type);
    if (known === undefined) return [`${id}: unknown type ${Type}`];
    return objectProblems(id, Properties, known.properties);
  });
}

function objectProblems(path: string, value: object, properties: ResourceProperties): string[] {
  const missing = Object.entries(properties)
    .filter(([name, { required }]) => required === true && !(name in value))
    .map(([name]) => `${path}.${name}: missing`);
  const wrong = Object.entries(value).flatMap(([name, content]) => {
    const property = properties[name];
    if (property === undefined) return [`${path}.${name}: unknown property`];
    return valueProblems(`${path}.${name}`, content, property.type);
  });
  return [...missing, ...wrong];
}

function valueProblems(path: string, value: unknown, type: PropertyType): string[] {
  const choices = intrinsicChoices(value);
  if (choices !== undefined) return choices.flatMap((choice) => valueProblems(path, choice, type));
  const wrong = [`${path}: expected ${type.type}, got ${JSON.stringify(value)}`];
  switch (type.type) {
    case "array":
      if (!Array.isArray(value)) return wrong;
      return value.flatMap((element, at) => valueProblems(`${path}[${at}]`, element, type.element));
    case "map":
      if (!isObject(value)) return wrong;
      return Object.entries(value).flatMap(([key, element]) =>
        valueProblems(`${path}.${key}`, element, type.element),
      );
    case "ref": {
      const { properties } = database.get("typeDefinition", type.reference.$ref);
      return isObject(value) ? objectProblems(path, value, properties) : wrong;
    }
    case "union": {
      const results = type.types.map((member) => valueProblems(path, value, member));
      return results.find((problems) => problems.length === 0) ?? results[0] ?? [];
    }
    case "tag":
      return isObject(value) && "Key" in value && "Value" in value ? [] : wrong;
    case "json":
      return isObject(value) || typeof value === "string" ? [] : wrong;
    case "boolean":
      return typeof value === "boolean" ? [] : wrong;
    case "integer":
      return Number.isInteger(value) ? [] : wrong;
    case "number":
      return typeof value === "number" ? [] : wrong;
    case "string":
    case "date-time":
      return typeof value === "string" ? [] : wrong;
    case "null":
      return value === null ? [] : wrong;
  }
}

/**
 * What a function such as `Fn::If` may return, as far as the template says it: nothing for `Ref` and
 * others. Undefined if the value is no function.
 */
function intrinsicChoices(value: unknown): readonly unknown[] | undefined {
  if (!isObject(value)) return undefined;
  const [name = "", ...others] = Object.keys(value);
  if (others.length > 0 || !(name === "Ref" || name.startsWith("Fn::"))) return undefined;
  return name === "Fn::If" ? (value[name] as unknown[]).slice(1) : [];
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
