/** What the value of a setting may look like, and the forms that many settings share. */
import { SECOND_MS } from "../../core/time.js";
import { parseDurationMs } from "../timestamp.js";

export interface Syntax<T> {
  /** Describes the valid values, in a phrase that follows "must be". */
  readonly expected: string;
  /**
   * Returns undefined if the text is invalid. It runs whenever the setting is read, so it must be
   * cheap.
   */
  readonly parse: (text: string) => T | undefined;
  /** A further check, which runs only when a client sends the value. */
  readonly problem?: (text: string) => string | undefined;
  readonly notation?: Notation;
  /** Plans and errors do not quote the value. */
  readonly mayHoldSecret?: true;
  /** All values, if there are only a few. */
  readonly words?: readonly string[];
  /** Splits a list whose items each need a role. It returns undefined if the text is no list. */
  readonly items?: (text: string) => readonly string[] | undefined;
}

/** Values that flags, Compose files or managers treat as more than plain text. */
export type Notation =
  | "boolean"
  | "boolean-or-text"
  | "bytes"
  | "certificates"
  | "command"
  | "count"
  | "duration"
  | "lines"
  | "list"
  | "secret"
  | "url";

/**
 * This is longer than any real name or expression, and short enough for checks that are not linear.
 */
const CHECKED_LENGTH_MAX = 1024;
const SHOWN_LENGTH_MAX = 120;

/** @returns a phrase that follows the setting's name and a colon */
export function syntaxProblem(syntax: Syntax<unknown>, text: string): string | undefined {
  const problem = syntax.problem?.(text);
  if (problem !== undefined || syntax.parse(text) !== undefined) return problem;
  if (syntax.mayHoldSecret) return `must be ${syntax.expected}`;
  return `must be ${syntax.expected}, not ${JSON.stringify(shortened(text))}`;
}

/** A client's text as part of a message. */
export function shortened(text: string): string {
  return text.length > SHOWN_LENGTH_MAX ? `${text.slice(0, SHOWN_LENGTH_MAX)}…` : text;
}

export function anyText(expected: string): Syntax<string> {
  return { expected, parse: (text) => text };
}

/** Text that is read as it is stored, also if it is invalid. */
export function checked(
  expected: string,
  problem: (text: string) => string | undefined,
): Syntax<string> {
  const tooLong = `must have at most ${CHECKED_LENGTH_MAX} characters`;
  return {
    ...anyText(expected),
    problem: (text) => (text.length > CHECKED_LENGTH_MAX ? tooLong : problem(text)),
  };
}

export function satisfying(expected: string, accepts: (text: string) => boolean): Syntax<string> {
  return { expected, parse: (text) => (accepts(text) ? text : undefined) };
}

export function matching(pattern: RegExp, expected: string): Syntax<string> {
  return satisfying(expected, (text) => pattern.test(text));
}

export function numeric(pattern: RegExp, expected: string): Syntax<number> {
  return { expected, parse: (text) => (pattern.test(text) ? Number.parseFloat(text) : undefined) };
}

export function oneOf<const Word extends string>(...words: readonly Word[]): Syntax<Word> {
  const expected = words.join(", ").replace(/, ([^,]*)$/, " or $1");
  return { expected, words, parse: (text) => words.find((word) => word === text) };
}

/** A list with an item on each line. */
export function lines(item: Syntax<string>): Syntax<readonly string[]> {
  const parse = (text: string): string[] => text.split("\n").filter(Boolean);
  return {
    expected: `on each line ${item.expected}`,
    notation: "lines",
    parse,
    problem: (text) => firstProblem(item, parse(text)),
  };
}

export function jsonList(item: Syntax<string>): Syntax<readonly string[]> {
  return {
    expected: `a list in JSON of ${item.expected}`,
    items: parseTexts,
    parse(text) {
      const items = parseTexts(text);
      return items && firstProblem(item, items) === undefined ? items : undefined;
    },
    problem(text) {
      const items = parseTexts(text);
      return items ? firstProblem(item, items) : 'must be a list in JSON, such as ["a","b"]';
    },
  };
}

/** A duration within these bounds, which is parsed to milliseconds. */
export function durationUpTo(maxMs: number, expected: string, minMs = SECOND_MS): Syntax<number> {
  return {
    expected,
    parse(text) {
      const ms = parseDurationMs(text) ?? 0;
      return ms >= minMs && ms <= maxMs ? ms : undefined;
    },
  };
}

export const DURATION: Syntax<number> = {
  ...durationUpTo(Infinity, "a duration of 1s or more, such as 90s or 2h"),
  notation: "duration",
};

/** The forms of Go, in which Docker and swarm-cronjob are written. */
export const BOOLEAN: Syntax<boolean> = {
  expected: "true or false",
  notation: "boolean",
  parse(text) {
    if (/^(1|t|true)$/i.test(text)) return true;
    return /^(0|f|false)$/i.test(text) ? false : undefined;
  },
};

export const PERCENTAGE = numeric(
  /^(?:100|\d{1,2}(?:\.\d{1,2})?)%?$/,
  "a percentage from 0 to 100, with up to two decimals",
);

function firstProblem(item: Syntax<string>, texts: readonly string[]): string | undefined {
  const wrong = texts.find((text) => syntaxProblem(item, text) !== undefined);
  return wrong === undefined ? undefined : syntaxProblem(item, wrong);
}

function parseTexts(json: string): readonly string[] | undefined {
  try {
    const items: unknown = JSON.parse(json);
    return Array.isArray(items) && items.every((item) => typeof item === "string")
      ? items
      : undefined;
  } catch {
    return undefined;
  }
}
