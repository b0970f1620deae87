/** Replaces `$NAME`, `${NAME}` and `${NAME:-default}` in the values of a Compose file. */
import type { Problems } from "./problems.js";
import { list, map, type Position, scalar, type YamlNode } from "./yaml-tree.js";

export type Variables = ReadonlyMap<string, string>;

const NAME = /^[a-z_][a-z0-9_]*/i;

/** Defaults may contain variables with defaults; deeper nesting would exhaust the stack. */
const DEPTH_MAX = 20;

export interface Scope {
  readonly variables: Variables;
  /** Called for an unset variable without a default. */
  readonly onUnset: (name: string) => void;
}

export class InterpolationError extends Error {}

/** Thrown for `${NAME:?message}` if the variable has no value. */
export class RequiredVariableError extends InterpolationError {}

export function variablesOf(env: Readonly<Record<string, string | undefined>>): Variables {
  const variables = new Map<string, string>();
  for (const [name, value] of Object.entries(env))
    if (value !== undefined) variables.set(name, value);
  return variables;
}

/**
 * Leaves unknown top-level extensions (`x-…`) unchanged. They serve other tools, or hold anchors, which
 * have already been expanded. Compose does interpolate them, so an error in one becomes a warning.
 * @param knownKeys the top-level keys that Skep reads
 */
export function interpolateFile(
  file: YamlNode,
  knownKeys: readonly string[],
  variables: Variables,
  problems: Problems,
): YamlNode {
  if (file.kind !== "map") return file;
  const entries = [...file.entries].map(([key, value]) => {
    if (!key.startsWith("x-") || knownKeys.includes(key))
      return [key, interpolateTree(value, variables, problems)] as const;
    interpolateTree(value, variables, {
      warn: () => undefined,
      error(at, message) {
        problems.warn(at, `Compose would refuse ${key}: ${message}`);
      },
    });
    return [key, value] as const;
  });
  return map(entries, file);
}

type Reporter = Pick<Problems, "error" | "warn">;

export function interpolateTree(
  node: YamlNode,
  variables: Variables,
  problems: Reporter,
): YamlNode {
  if (node.kind === "list") {
    return list(
      node.items.map((item) => interpolateTree(item, variables, problems)),
      node,
    );
  }
  if (node.kind === "map") {
    const entries = [...node.entries].map(
      ([key, value]) => [key, interpolateTree(value, variables, problems)] as const,
    );
    return map(entries, node);
  }
  if (typeof node.value !== "string" || !node.value.includes("$")) return node;
  const value = interpolated(node.value, { variables, problems, at: node.at });
  return scalar(value, { ...node, at: { ...node.at, written: node.value } });
}

function interpolated(
  text: string,
  context: { readonly variables: Variables; readonly problems: Reporter; readonly at: Position },
): string {
  const { variables, problems, at } = context;
  const onUnset = (name: string): void => {
    problems.warn(at, `the variable ${name} is not set, and replaced by nothing`);
  };
  try {
    return substitute(text, { variables, onUnset });
  } catch (error) {
    if (!(error instanceof InterpolationError)) throw error;
    problems.error(at, error.message);
    return text;
  }
}

/** @throws InterpolationError */
export function substitute(text: string, scope: Scope, depth = 0): string {
  if (depth > DEPTH_MAX) throw new InterpolationError("variables are nested too deeply");
  let result = "";
  let at = 0;
  for (let dollar = text.indexOf("$"); dollar >= 0; dollar = text.indexOf("$", at)) {
    result += text.slice(at, dollar);
    const rest = text.slice(dollar + 1);
    const name = NAME.exec(rest)?.[0];
    if (rest.startsWith("$")) {
      result += "$";
      at = dollar + 2;
    } else if (rest.startsWith("{")) {
      const end = closingBrace(text, dollar + 1);
      result += braced(text.slice(dollar + 2, end), scope, depth);
      at = end + 1;
    } else if (name !== undefined) {
      result += valueOf(name, scope);
      at = dollar + 1 + name.length;
    } else {
      result += "$";
      at = dollar + 1;
    }
  }
  return result + text.slice(at);
}

/**
 * Finds the end of `{…}`, which may contain further braces. If the braces are not balanced, the
 * last closing brace counts.
 */
function closingBrace(text: string, open: number): number {
  let depth = 0;
  for (let at = open; at < text.length; at += 1) {
    if (text[at] === "{") depth += 1;
    if (text[at] === "}") depth -= 1;
    if (depth === 0) return at;
  }
  if (text.includes("}", open)) return text.lastIndexOf("}");
  throw new InterpolationError(
    `\${ without a closing brace in "${text}" (write $$ for a dollar sign)`,
  );
}

function braced(content: string, scope: Scope, depth: number): string {
  const name = NAME.exec(content)?.[0] ?? "";
  const [, colon, operator = "", argument = ""] =
    /^(:?)([-?+])([^]*)$/.exec(content.slice(name.length)) ?? [];
  if (name === "" || (operator === "" && content !== name)) {
    throw new InterpolationError(
      `\${${content}} is not a variable (write $$ for a dollar sign, else \${NAME}, \${NAME:-default} or \${NAME:?message})`,
    );
  }
  const value = scope.variables.get(name);
  const isSet = colon === ":" ? value !== undefined && value !== "" : value !== undefined;
  switch (operator) {
    case "-":
      return isSet ? (value ?? "") : substitute(argument, scope, depth + 1);
    case "+":
      return isSet ? substitute(argument, scope, depth + 1) : "";
    case "?": {
      if (isSet) return value ?? "";
      const reason = substitute(argument, scope, depth + 1);
      throw new RequiredVariableError(
        `the variable ${name} is required${reason === "" ? "" : `: ${reason}`}`,
      );
    }
    default:
      return valueOf(name, scope);
  }
}

function valueOf(name: string, { variables, onUnset }: Scope): string {
  const value = variables.get(name);
  if (value === undefined) onUnset(name);
  return value ?? "";
}
