/** Labels and environment variables: `key=value`, in flags and in files. */
import type { Environment } from "../daemon/endpoint.js";
import { BadValueError } from "../errors.js";
import { cut } from "./parse-line.js";

/** @throws BadValueError */
export function parseLabel(input: string): string {
  const key = cut(input, "=")[0].replace(/^[ \t]+/, "");
  if (key === "") throw new BadValueError(`invalid label '${input}': empty name`);
  if (/[ \t]/.test(key)) throw new BadValueError(`label '${key}' contains whitespaces`);
  return input;
}

/** @throws BadValueError */
export function parseVariable(input: string): string {
  if (cut(input, "=")[0] === "") {
    throw new BadValueError(`invalid environment variable: ${input}`);
  }
  return input;
}

/**
 * `key=value` → `{ key: value }`; the last value of a key wins, and the value is empty without `=`.
 */
export function toMap(pairs: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    pairs.map((pair) => {
      const [key, value = ""] = cut(pair, "=");
      return [key, value];
    }),
  );
}

/**
 * Merges variables from files and flags; later ones replace earlier ones. As in Docker, a name
 * without a value takes it from the caller's environment.
 */
export function collectVariables(
  files: readonly ReadonlyMap<string, string>[],
  input: readonly string[],
  env: Environment,
): string[] {
  const fromFiles = files.flatMap((file) => [...file].map((entry) => entry.join("=")));
  const byName = new Map<string, string>();
  for (const variable of [...fromFiles, ...input.map((given) => withCallerValue(given, env))]) {
    const [name] = cut(variable, "=");
    // Deleting first moves the variable to its last position.
    byName.delete(name);
    byName.set(name, variable);
  }
  return [...byName.values()];
}

function withCallerValue(variable: string, env: Environment): string {
  if (variable.includes("=")) return variable;
  const own = env[variable];
  return own === undefined ? variable : `${variable}=${own}`;
}
