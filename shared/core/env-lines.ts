/** The one reader of lines of `NAME=value`. No message quotes a value or a line. */
const EMPTY = /^\s*(#|$)/;
const ASSIGNMENT = /^\s*(?:export\s+)?([\p{L}\p{N}_.[\]-]+)\s*(?:[=:]\s*(.*))?$/su;
const RAW_ASSIGNMENT = /^\s*([^\s=]+)(?:=(.*))?$/s;
/** A quoted value may continue on the next lines. */
const QUOTED = /^(["'])((?:(?!\1)[^\\]|\\[^])*)\1[^\S\n]*(?:#.*)?(?=\n|$)/;
const LITERALLY_QUOTED = /^(["'])([^]*?)\1[^\S\n]*(?:[ \t]#.*)?(?=\n|$)/;

interface Position {
  readonly file: string;
  readonly line: number;
}

export interface EnvLines {
  /** The file's name, for messages. */
  readonly file: string;
  /**
   * - `compose` has `export`, comments, quotes, escapes and variables.
   * - `literal` has no escapes and no variables, so that credentials can contain `\` and `$`.
   * - `raw` takes everything after `=` as the value, as `docker run --env-file` does.
   */
  readonly format: "compose" | "literal" | "raw";
  readonly refuse: (at: Position, message: string) => never;
  readonly warn?: (at: Position, message: string) => void;
}

export interface Assignment {
  readonly at: Position;
  readonly name: string;
  /** All lines of the assignment, as they are written. */
  readonly text: string;
  /** The value without its quotes and its comment; undefined if the line has only a name. */
  readonly value: string | undefined;
  readonly quote?: string | undefined;
}

export function* assignments(text: string, source: EnvLines): Generator<Assignment> {
  const { file, format } = source;
  for (let rest = text, line = 1; rest !== ""; line += 1) {
    const [first = ""] = rest.split("\n", 1);
    let { length } = first;
    if (!EMPTY.test(first)) {
      const at = { file, line };
      const [, name, value] = (format === "raw" ? RAW_ASSIGNMENT : ASSIGNMENT).exec(first) ?? [];
      if (name === undefined || (format === "literal" && value === undefined)) {
        const hint = /^\s*[^\s=]+\s[^=]*=/.test(first) ? ", without white space in the name" : "";
        source.refuse(at, `expected NAME=value${hint}`);
      }
      if (format === "raw" || value === undefined) yield { at, name, text: first, value };
      else if (!/^["']/.test(value)) yield withoutComment({ at, name, text: first, value }, source);
      else {
        const [whole, quote, inner] = quoted(rest.slice(length - value.length), source, at);
        length += whole.length - value.length;
        yield { at, name, text: rest.slice(0, length), value: inner, quote };
        line += whole.split("\n").length - 1;
      }
    }
    rest = rest.slice(length + 1);
  }
}

function quoted(text: string, { format, refuse }: EnvLines, at: Position): RegExpExecArray {
  const found = (format === "literal" ? LITERALLY_QUOTED : QUOTED).exec(text);
  if (found !== null) return found;
  const expected = `a value that begins with ${text.charAt(0)} must end with ${text.charAt(0)}`;
  return refuse(at, `${expected}, and only a comment can follow`);
}

function withoutComment(
  { at, name, text, value = "" }: Assignment,
  { warn }: EnvLines,
): Assignment {
  const comment = /[ \t]#/.exec(value);
  if (comment?.[0] === "\t#")
    warn?.(at, `Compose takes a comment after a tab as a part of ${name}: use a space`);
  return { at, name, text, value: value.slice(0, comment?.index).trimEnd() };
}
