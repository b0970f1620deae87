/**
 * Parses a file with lines of `NAME=value`. No message quotes a value or a line, because it may be
 * a password or a part of a private key.
 */
import { type Assignment, assignments, type EnvLines } from "../../../shared/core/env-lines.js";
import { changedReading } from "../../earlier-releases/core/env-lines.js";
import {
  InterpolationError,
  RequiredVariableError,
  substitute,
  type Variables,
} from "./interpolate.js";
import { ComposeFileError, located, type Problems } from "./problems.js";
import type { Position } from "./yaml-tree.js";

const ESCAPE = /\\(?:([abfnrtv$"\\])|0([0-3][0-7]{2}))/g;
const ESCAPES: Readonly<Record<string, string>> = {
  a: "\x07",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
  $: "$$",
};

export interface EnvFile extends Pick<EnvLines, "file" | "format"> {
  /** The values for `$NAME` and for a name without `=`. They take precedence over earlier lines. */
  readonly variables: Variables;
  /** The variables of earlier files. The lines of this file take precedence over them. */
  readonly earlier?: Variables;
  readonly problems: Problems;
}

/**
 * @returns the variables in the order of their last assignments. A name without `=` is left out if
 * it is not set.
 * @throws ComposeFileError
 */
export function parseEnvFile(text: string, source: EnvFile): Variables {
  const { earlier = [], variables, format, problems } = source;
  const found = new Map<string, string>();
  const known = new Map([...earlier, ...variables]);
  const warn = problems.warn.bind(problems);
  for (const line of assignments(text, { ...source, refuse, warn })) {
    const { name, value: written } = line;
    const change = changedReading(line, format);
    if (change !== undefined) problems.warn(line.at, `the value of ${name} ${change}`);
    const isTemplate = format === "compose" && written !== undefined;
    const value = isTemplate ? expanded(line, known, problems) : (written ?? variables.get(name));
    if (value === undefined) continue;
    found.delete(name);
    found.set(name, value);
    if (!variables.has(name)) known.set(name, value);
  }
  return found;
}

function refuse(at: Position, message: string): never {
  throw new ComposeFileError(located(at, message));
}

function expanded(
  { at, name, value = "", quote }: Assignment,
  variables: Variables,
  problems: Problems,
): string {
  if (quote === "'") return value.replaceAll("\\'", "'");
  const hint = "write it in single quotes to keep $";
  const onUnset = (): void => {
    problems.warn(at, `the value of ${name} has a variable that is not set (${hint})`);
  };
  try {
    return substitute(quote === '"' ? unescaped(value) : value, { variables, onUnset });
  } catch (error) {
    if (!(error instanceof InterpolationError)) throw error;
    const cause =
      error instanceof RequiredVariableError
        ? error.message
        : `the value of ${name} has a \${ that begins no variable (${hint})`;
    throw new ComposeFileError(located(at, cause));
  }
}

function unescaped(value: string): string {
  return value.replaceAll(ESCAPE, (_, letter: string | undefined, octal: string) =>
    letter === undefined
      ? String.fromCodePoint(Number.parseInt(octal, 8))
      : (ESCAPES[letter] ?? letter),
  );
}
