/** Template functions: Go's built-in ones and those that Docker's command line adds. */
import { goFormat } from "./go-format.js";
import { TemplateError } from "./syntax.js";
import { compare, formatValue, isTrue, type ObjectModel, sameValue } from "./values.js";

export type TemplateFunction = (args: readonly unknown[], model: ObjectModel) => unknown;

/** These functions return their argument unchanged in table headers. */
export const TEXT_FUNCTIONS = ["json", "split", "join", "title", "lower", "upper", "truncate"];

export const GO_FUNCTIONS: Readonly<Record<string, TemplateFunction>> = {
  // `and` and `or` are missing here: they short-circuit, so the evaluator implements them.
  not: ([value], model) => !isTrue(value, model),
  eq: ([first, ...others]) => others.some((other) => sameValue(first, other)),
  ne: ([a, b]) => !sameValue(a, b),
  lt: ([a, b]) => compare(a, b) < 0,
  le: ([a, b]) => compare(a, b) <= 0,
  gt: ([a, b]) => compare(a, b) > 0,
  ge: ([a, b]) => compare(a, b) >= 0,
  len: ([value]) => lengthOf(value),
  index: ([value, ...keys]) => keys.reduce(indexed, value),
  slice: ([value, from, to]) => sliceOf(value, from, to),
  print: (args) => args.reduce<string>(printed, ""),
  println: (args) => `${args.map(formatValue).join(" ")}\n`,
  printf: ([format, ...args]) => goFormat(textOf(format, "printf"), args),
  html: (args) => escapeHtml(args.reduce<string>(printed, "")),
  js: (args) => escapeJs(args.reduce<string>(printed, "")),
  urlquery: (args) => escapeQuery(args.reduce<string>(printed, "")),
};

export const FUNCTIONS: Readonly<Record<string, TemplateFunction>> = {
  ...GO_FUNCTIONS,
  json: ([value]) => asJson(value),
  split: ([value, separator]) => textOf(value, "split").split(textOf(separator, "split")),
  join: ([value, separator]) => joined(value, textOf(separator, "join")),
  title: ([value]) => textOf(value, "title").replace(/(^|\s)\S/g, (start) => start.toUpperCase()),
  lower: ([value]) => textOf(value, "lower").toLowerCase(),
  upper: ([value]) => textOf(value, "upper").toUpperCase(),
  pad: ([value, before, after]) => padded(textOf(value, "pad"), Number(before), Number(after)),
  truncate: ([value, length]) => textOf(value, "truncate").slice(0, Number(length)),
};

/** Go's `Sprint` separates two operands if neither is a string. */
function printed(before: string, value: unknown, index: number, args: readonly unknown[]): string {
  const isSpaced = index > 0 && typeof value !== "string" && typeof args[index - 1] !== "string";
  return before + (isSpaced ? " " : "") + formatValue(value);
}

export function asJson(value: unknown): string {
  return JSON.stringify(value ?? null);
}

function textOf(value: unknown, name: string): string {
  if (typeof value === "string") return value;
  throw new TemplateError(`${name} expects a string, got ${formatValue(value)}`);
}

function lengthOf(value: unknown): number {
  if (typeof value === "string") return utf8Length(value);
  if (Array.isArray(value)) return value.length;
  if (typeof value === "object" && value !== null) return Object.keys(value).length;
  throw new TemplateError(`len of ${formatValue(value)}`);
}

/** The length in bytes, as Go counts. */
function utf8Length(text: string): number {
  let bytes = 0;
  // A pair of surrogates has four bytes in UTF-8; a single one becomes a character of three.
  for (let at = 0; at < text.length; at++) {
    const code = text.codePointAt(at) ?? 0;
    bytes += utf8BytesOf(code);
    if (code >= 0x10000) at++;
  }
  return bytes;
}

function utf8BytesOf(codePoint: number): number {
  if (codePoint < 0x80) return 1;
  if (codePoint < 0x800) return 2;
  return codePoint < 0x10000 ? 3 : 4;
}

function indexed(value: unknown, key: unknown): unknown {
  if (Array.isArray(value) && typeof key === "number") {
    if (key >= 0 && key < value.length) return value[key] as unknown;
    throw new TemplateError(`index out of range: ${key}`);
  }
  if (typeof value === "object" && value !== null && typeof key === "string") {
    // As in Go, a missing map key yields an empty value.
    return Object.hasOwn(value, key) ? (value as Record<string, unknown>)[key] : "";
  }
  throw new TemplateError(`can't index ${formatValue(value)} with ${formatValue(key)}`);
}

function sliceOf(value: unknown, from: unknown, to: unknown): unknown {
  if (typeof value !== "string" && !Array.isArray(value)) {
    throw new TemplateError(`slice of ${formatValue(value)}`);
  }
  return value.slice(Number(from ?? 0), to === undefined ? undefined : Number(to));
}

function joined(value: unknown, separator: string): string {
  if (value === undefined || value === null) return "";
  if (Array.isArray(value)) return value.map(formatValue).join(separator);
  if (typeof value === "object")
    return Object.values(value).map(formatValue).sort().join(separator);
  throw new TemplateError(`join expects a list, got ${formatValue(value)}`);
}

/** Go's strings have no half surrogate pairs. */
function wellFormed(text: string): string {
  return text.replace(/\p{Surrogate}/gu, "\ufffd");
}

/** Go's `url.QueryEscape`: a space becomes a plus, and only `-_.~` stay of the punctuation. */
function escapeQuery(text: string): string {
  return encodeURIComponent(wellFormed(text))
    .replace(/[!'()*]/g, (character) => `%${hexOf(character)}`)
    .replaceAll("%20", "+");
}

/** Go's `JSEscapeString`: quotes, the characters of HTML, and all that is not printable. */
function escapeJs(text: string): string {
  return text.replace(/[\\'"]|[<>&=]|(?![ \x7f])[\p{C}\p{Z}]/gu, (character) =>
    `\\'"`.includes(character) ? `\\${character}` : `\\u${hexOf(character).padStart(4, "0")}`,
  );
}

function hexOf(character: string): string {
  return (character.codePointAt(0) ?? 0).toString(16).toUpperCase();
}

function padded(text: string, before: number, after: number): string {
  return text === "" ? text : " ".repeat(before) + text + " ".repeat(after);
}

function escapeHtml(text: string): string {
  const entities: Record<string, string> = {
    "&": "&amp;",
    "<": "&lt;",
    ">": "&gt;",
    '"': "&#34;",
    "'": "&#39;",
  };
  return text.replace(/[&<>"']/g, (character) => entities[character] ?? character);
}
