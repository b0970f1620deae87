/**
 * Parses `.env` files: `NAME=value` with comments, quotes and variables, as the Compose
 * specification defines them.
 */
import { InterpolationError, substitute, type Variables } from "./interpolate.js";
import { ComposeFileError, located, type Problems } from "./problems.js";
import type { Position } from "./yaml-tree.js";

const EMPTY = /^[ \t]*(#|$)/;
const ASSIGNMENT = /^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*(?:[=:][ \t]*(.*))?$/;
/** A quoted value may continue on the next lines. */
const DOUBLE_QUOTED = /^"((?:[^"\\]|\\[^])*)"[ \t]*(?:#.*)?(?:\n|$)/;
const SINGLE_QUOTED = /^'((?:[^'\\]|\\[^])*)'[ \t]*(?:#.*)?(?:\n|$)/;

const ESCAPES: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", $: "$$" };

/** A name alone has no value: it is taken from the caller's environment. */
export type EnvironmentEntries = ReadonlyMap<string, string | null>;

export interface DotenvContext {
  /** The file's name, for messages. */
  readonly file: string;
  /** The variables for `$NAME` in values; they win over earlier lines of the file. */
  readonly variables: Variables;
  /** The variables of the files before this one; its own lines win over them. */
  readonly earlier?: Variables;
  readonly problems: Problems;
}

/** @throws ComposeFileError */
export function parseDotenv(text: string, context: DotenvContext): EnvironmentEntries {
  const { earlier = [], file, variables, problems } = context;
  const entries = new Map<string, string | null>();
  const known = new Map([...earlier, ...variables]);
  let line = 1;
  for (let rest = text; rest !== "";) {
    const [first = ""] = rest.split("\n", 1);
    let length = first.length + 1;
    if (!EMPTY.test(first)) {
      const at = { file, line };
      const [, name, value] = ASSIGNMENT.exec(first) ?? [];
      if (name === undefined) {
        // The message omits the line itself, which may be part of a private key.
        throw new ComposeFileError(located(at, "expected NAME=value"));
      }
      const quoted = quotedValue(rest.slice(first.length - (value ?? "").length), at);
      if (quoted !== undefined) length = first.length - (value ?? "").length + quoted.length;
      const template = quoted ?? { text: withoutComment(value ?? ""), isLiteral: false };
      const own =
        value === undefined ? null : expanded(template, { variables: known, problems, at, name });
      entries.set(name, own);
      if (own !== null && !variables.has(name)) known.set(name, own);
    }
    line += rest.slice(0, length).split("\n").length - 1;
    rest = rest.slice(length);
  }
  return entries;
}

/** `format: raw`: everything after `=` is the value. */
export function parseRawEnvironment(text: string): EnvironmentEntries {
  const lines = text.split("\n").filter((line) => !EMPTY.test(line));
  return new Map(
    lines.map((line) => {
      const equals = line.indexOf("=");
      return equals < 0
        ? [line.trim(), null]
        : [line.slice(0, equals).trim(), line.slice(equals + 1)];
    }),
  );
}

interface Template {
  readonly text: string;
  readonly isLiteral: boolean;
}

/** Undefined if the value does not begin with a quote. */
function quotedValue(
  text: string,
  at: Position,
): (Template & { readonly length: number }) | undefined {
  const double = DOUBLE_QUOTED.exec(text);
  if (double !== null) {
    const unescaped = (double[1] ?? "").replace(
      /\\([^])/g,
      (all, letter: string) => ESCAPES[letter] ?? (/["\\]/.test(letter) ? letter : all),
    );
    return { text: unescaped, isLiteral: false, length: double[0].length };
  }
  const single = SINGLE_QUOTED.exec(text);
  if (single === null) {
    const [quote = ""] = text;
    if (quote !== '"' && quote !== "'") return undefined;
    const expected = `a value that begins with ${quote} must end with ${quote}`;
    throw new ComposeFileError(located(at, `${expected}, and only a comment can follow`));
  }
  const literal = (single[1] ?? "").replaceAll("\\'", "'");
  return { text: literal, isLiteral: true, length: single[0].length };
}

function withoutComment(value: string): string {
  return value.replace(/[ \t]+#.*$/, "").trimEnd();
}

function expanded(
  { text, isLiteral }: Template,
  {
    at,
    name,
    problems,
    variables,
  }: Omit<DotenvContext, "file"> & {
    readonly at: Position;
    /** The name of the variable that gets the value. */
    readonly name: string;
  },
): string {
  if (isLiteral) return text;
  const onUnset = (): void => {
    // The message omits the name of the unset variable, which may be part of a password.
    const hint = "write it in single quotes to keep $";
    problems.warn(at, `the value of ${name} has a variable that is not set (${hint})`);
  };
  try {
    return substitute(text, { variables, onUnset });
  } catch (error) {
    if (!(error instanceof InterpolationError)) throw error;
    throw new ComposeFileError(located(at, error.message));
  }
}
