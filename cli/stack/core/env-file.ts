/**
 * The one reader of files with lines of `NAME=value`. No message quotes a value or a line, which
 * may be a password or a part of a private key.
 */
import {
  InterpolationError,
  RequiredVariableError,
  substitute,
  type Variables,
} from "./interpolate.js";
import { ComposeFileError, located, type Problems } from "./problems.js";
import type { Position } from "./yaml-tree.js";

const EMPTY = /^\s*(#|$)/;
const ASSIGNMENT = /^\s*(?:export\s+)?([\p{L}\p{N}_.[\]-]+)\s*(?:[=:]\s*(.*))?$/su;
const RAW_ASSIGNMENT = /^\s*([^\s=]+)(?:=(.*))?$/s;
/** A quoted value may continue on the next lines. */
const QUOTED = /^(["'])((?:(?!\1)[^\\]|\\[^])*)\1[^\S\n]*(?:#.*)?(?=\n|$)/;
const LITERALLY_QUOTED = /^(["'])([^]*?)\1[^\S\n]*(?:[ \t]#.*)?(?=\n|$)/;

const ESCAPE = /\\(?:([abfnrtv$"\\])|0([0-3][0-7]{2}))/g;
const ESCAPES: Readonly<Record<string, string>> = {
  ...{ a: "\x07", b: "\b", f: "\f", n: "\n", r: "\r", t: "\t", v: "\v" },
  $: "$$",
};

export interface EnvFile {
  /** The file's name, for messages. */
  readonly file: string;
  /**
   * - `compose` has `export`, comments, quotes, escapes and variables.
   * - `literal` has no escapes and no variables, so that credentials can contain `\` and `$`.
   * - `raw` takes everything after `=` as the value, as `docker run --env-file` does.
   */
  readonly format: "compose" | "literal" | "raw";
  /** For `$NAME` and for a name alone; they take precedence over earlier lines of the file. */
  readonly variables: Variables;
  /** The variables of the files before this one; its own lines take precedence over them. */
  readonly earlier?: Variables;
  readonly problems: Problems;
}

/**
 * @returns the variables in the order of their last lines, without a name alone that is not set
 * @throws ComposeFileError
 */
export function parseEnvFile(text: string, source: EnvFile): Variables {
  const { earlier = [], variables, format, problems } = source;
  const found = new Map<string, string>();
  const known = new Map([...earlier, ...variables]);
  for (const line of assignments(text, source)) {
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

interface Assignment {
  readonly at: Position;
  readonly name: string;
  /** All of its lines, as they are written. */
  readonly text: string;
  /** Without its quotes and its comment; undefined for a name alone. */
  readonly value: string | undefined;
  readonly quote?: string | undefined;
}

function* assignments(text: string, { file, format, problems }: EnvFile): Generator<Assignment> {
  for (let rest = text, line = 1; rest !== ""; line += 1) {
    const [first = ""] = rest.split("\n", 1);
    let { length } = first;
    if (!EMPTY.test(first)) {
      const at = { file, line };
      const [, name, value] = (format === "raw" ? RAW_ASSIGNMENT : ASSIGNMENT).exec(first) ?? [];
      if (name === undefined || (format === "literal" && value === undefined)) {
        const hint = /^\s*[^\s=]+\s[^=]*=/.test(first) ? ", without white space in the name" : "";
        throw new ComposeFileError(located(at, `expected NAME=value${hint}`));
      }
      if (format === "raw" || value === undefined) yield { at, name, text: first, value };
      else if (!/^["']/.test(value))
        yield withoutComment({ at, name, text: first, value }, problems);
      else {
        const [whole, quote, inner] = quoted(rest.slice(length - value.length), format, at);
        length += whole.length - value.length;
        yield { at, name, text: rest.slice(0, length), value: inner, quote };
        line += whole.split("\n").length - 1;
      }
    }
    rest = rest.slice(length + 1);
  }
}

function quoted(text: string, format: EnvFile["format"], at: Position): RegExpExecArray {
  const found = (format === "literal" ? LITERALLY_QUOTED : QUOTED).exec(text);
  if (found !== null) return found;
  const expected = `a value that begins with ${text.charAt(0)} must end with ${text.charAt(0)}`;
  throw new ComposeFileError(located(at, `${expected}, and only a comment can follow`));
}

function withoutComment(
  { at, name, text, value = "" }: Assignment,
  problems: Problems,
): Assignment {
  const comment = /[ \t]#/.exec(value);
  if (comment?.[0] === "\t#")
    problems.warn(at, `Compose takes a comment after a tab as a part of ${name}: use a space`);
  return { at, name, text, value: value.slice(0, comment?.index).trimEnd() };
}

/** A password that an upgrade changes would lock a service out of its database. */
function changedReading(
  { text, value = "", quote = "" }: Assignment,
  format: EnvFile["format"],
): string | undefined {
  if (format === "raw") return undefined;
  const written = text.replace(/^[^=:]*[=:]?[ \t]*/, "");
  if (format === "literal")
    return written.trim() === quote + value + quote
      ? undefined
      : "ends before a comment, which Skep 0.3.0 kept (give the comment its own line, or put it within the quotes)";
  if (/^\s/.test(written))
    return "loses unusual white space at its start, which Skep 0.3.0 kept (write it in single quotes to keep it)";
  if (quote === '"' && value.match(ESCAPE)?.some((escape) => /[abfv0]/.test(escape)))
    return "has an escape that becomes another character, unlike in Skep 0.3.0 (write \\\\ to keep the backslash)";
  return undefined;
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
