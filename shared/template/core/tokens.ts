/** Tokenizer: splits a template into text and actions, and an action into tokens. */
import { TemplateError } from "./syntax.js";

export type Piece =
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "action"; readonly tokens: readonly Token[] };

export interface Token {
  readonly kind: "string" | "number" | "field" | "variable" | "name" | "symbol";
  /** The value: a string without its quotes, a field without its dot. */
  readonly text: string;
  /** Whether it follows a blank: `.A.B` is one operand, `.A .B` are two. */
  readonly spaced: boolean;
}

/**
 * Splits a template at its actions; `{{-` trims the text before, `-}}` the text after.
 *
 * @throws TemplateError
 */
export function tokenizeTemplate(source: string): Piece[] {
  const pieces: Piece[] = [];
  let trimNext = false;
  for (let at = 0; at <= source.length;) {
    const open = source.indexOf("{{", at);
    const text = source.slice(at, open < 0 ? undefined : open);
    const left = trimNext ? text.trimStart() : text;
    if (open < 0) {
      pieces.push({ kind: "text", text: left });
      break;
    }
    const action = matchAction(source, open);
    pieces.push({ kind: "text", text: action.trimBefore ? left.trimEnd() : left });
    if (!action.body.startsWith("/*")) {
      pieces.push({ kind: "action", tokens: tokensOf(action.body) });
    }
    trimNext = action.trimAfter;
    at = open + action.length;
  }
  return pieces.filter((piece) => piece.kind === "action" || piece.text !== "");
}

/** The tokens of all actions. A text that cannot be split into actions has none. */
export function tokensIn(source: string): Token[] {
  try {
    return tokenizeTemplate(source).flatMap((piece) => (piece.kind === "text" ? [] : piece.tokens));
  } catch (error) {
    if (error instanceof TemplateError) return [];
    throw error;
  }
}

interface RawAction {
  readonly body: string;
  readonly length: number;
  readonly trimBefore: boolean;
  readonly trimAfter: boolean;
}

const END_OR_QUOTE = /\}\}|["'`]|\/\*/g;
/** What may contain "}}", by its beginning. */
const QUOTED: Readonly<Record<string, RegExp>> = {
  '"': /"[^"\\\n]*(?:\\.[^"\\\n]*)*"/y,
  "'": /'[^'\\\n]*(?:\\.[^'\\\n]*)*'/y,
  "`": /`[^`]*`/y,
  "/*": /\/\*[^]*?\*\//y,
};

/** @returns the position of the "}}" that closes the action */
function actionEnd(source: string, start: number): number {
  END_OR_QUOTE.lastIndex = start;
  for (let found = END_OR_QUOTE.exec(source); found !== null; found = END_OR_QUOTE.exec(source)) {
    const quoted = QUOTED[found[0]];
    if (quoted === undefined) return found.index;
    quoted.lastIndex = found.index;
    // Looking for an end after each of many quotes would take quadratic time.
    if (!quoted.test(source)) throw new TemplateError(`unterminated ${found[0]} in an action`);
    END_OR_QUOTE.lastIndex = quoted.lastIndex;
  }
  throw new TemplateError("unclosed action");
}

function matchAction(source: string, open: number): RawAction {
  const body = source.slice(open + 2, actionEnd(source, open + 2));
  const trimBefore = /^-\s/.test(body);
  const trimAfter = /\s-$/.test(body);
  return {
    body: body.slice(trimBefore ? 1 : 0, trimAfter ? -1 : undefined).trim(),
    length: body.length + 4,
    trimBefore,
    trimAfter,
  };
}

const TOKEN =
  /(\s*)(?:("(?:[^"\\\n]|\\.)*")|`([^`]*)`|'((?:[^'\\\n]|\\.)+)'|([+-]?(?:0[xX][\da-fA-F]+|(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?))|\.([\p{L}_][\p{L}\p{N}_]*)|(\$[\p{L}\p{N}_]*)|([\p{L}_][\p{L}\p{N}_]*)|(:=|[.|(),=]))/uy;

function tokensOf(body: string): Token[] {
  const tokens: Token[] = [];
  TOKEN.lastIndex = 0;
  while (TOKEN.lastIndex < body.length) {
    const at = TOKEN.lastIndex;
    const match = TOKEN.exec(body);
    if (match === null) {
      throw new TemplateError(`unexpected "${body.slice(at).trim()}" in {{${body}}}`);
    }
    const [, blank = "", quoted, raw, character, number, field, variable, name, symbol] = match;
    const spaced = blank !== "";
    if (quoted !== undefined) tokens.push({ kind: "string", text: unquoted(quoted), spaced });
    else if (raw !== undefined) tokens.push({ kind: "string", text: raw, spaced });
    else if (character !== undefined) {
      const code = unquoted(`"${character}"`).codePointAt(0) ?? 0;
      tokens.push({ kind: "number", text: String(code), spaced });
    } else if (number !== undefined) tokens.push({ kind: "number", text: number, spaced });
    else if (field !== undefined) tokens.push({ kind: "field", text: field, spaced });
    else if (variable !== undefined) tokens.push({ kind: "variable", text: variable, spaced });
    else if (name !== undefined) tokens.push({ kind: "name", text: name, spaced });
    else tokens.push({ kind: "symbol", text: symbol ?? "", spaced });
  }
  return tokens;
}

/** Converts the few Go escapes that JSON lacks. */
function unquoted(quoted: string): string {
  const json = quoted.replace(/\\(a|v|'|x[\da-fA-F]{2})/g, (_whole, escape: string) => {
    if (escape === "'") return "'";
    if (escape === "a") return "\\u0007";
    if (escape === "v") return "\\u000b";
    return `\\u00${escape.slice(1)}`;
  });
  try {
    return JSON.parse(json) as string;
  } catch {
    throw new TemplateError(`malformed string ${quoted}`);
  }
}
