/** Breaks text into lines at its spaces. */
import { stripVTControlCharacters } from "node:util";

/** A word that is longer than `width` gets a line of its own. */
export function wrap(text: string, width: number): string[] {
  return fillLines(text.split(" "), width);
}

/** A command between backticks stays on one line, so that it can be copied. */
export function wrapMessage(text: string, width: number): string[] {
  return fillLines(text.match(/(?:`[^`]*`|\S)+/g) ?? [], width);
}

function fillLines(words: readonly string[], width: number): string[] {
  const lines: string[] = [];
  for (const word of words) {
    const last = lines.at(-1);
    if (last !== undefined && visibleLength(last) + 1 + visibleLength(word) <= width) {
      lines[lines.length - 1] = `${last} ${word}`;
    } else {
      lines.push(word);
    }
  }
  return lines;
}

/** The sequences that set a style take no room. */
export function visibleLength(text: string): number {
  return stripVTControlCharacters(text).length;
}
