/**
 * Shows text of users and programs so that it cannot control a terminal, end a line of output, or
 * change the order in which a line is read.
 */

/** Control characters, line separators, and the marks that change the direction of text. */
const CONTROLS = /[\p{Cc}\u061C\u200E\u200F\u2028-\u202E\u2066-\u2069]/gu;
const CONTROLS_IN_LINES = /(?![\n\t])[\p{Cc}\u061C\u200E\u200F\u2028-\u202E\u2066-\u2069]/gu;

/** One line: `a\nb` becomes `a\\nb`, and an escape character `\x1b`. */
export function printable(text: string): string {
  return text.replace(CONTROLS, escaped);
}

/** Works as `printable`, but keeps line ends and tabs. */
export function printableLines(text: string): string {
  return text.replace(CONTROLS_IN_LINES, escaped);
}

/** The same JSON value, without characters that a terminal interprets. */
export function printableJson(json: string): string {
  return json.replace(CONTROLS_IN_LINES, (character) => `\\u${hex(character, 4)}`);
}

// oxlint-disable-next-line no-control-regex -- colours for terminals begin with ESC
const COLOURS = /\u001b\[[\d;]*m/g;

export function withoutColours(text: string): string {
  return text.replace(COLOURS, "");
}

const SHORT: Readonly<Record<string, string>> = { "\n": "\\n", "\r": "\\r", "\t": "\\t" };

function escaped(character: string): string {
  const isByte = character <= "\u00FF";
  return SHORT[character] ?? (isByte ? `\\x${hex(character, 2)}` : `\\u${hex(character, 4)}`);
}

function hex(character: string, digits: number): string {
  return character.charCodeAt(0).toString(16).padStart(digits, "0");
}
