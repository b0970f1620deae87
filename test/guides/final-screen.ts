/** What stays in a terminal after a program has redrawn its progress there. */
import { stripVTControlCharacters } from "node:util";

const ESCAPE = "\u001B";
const CURSOR_UP = new RegExp(`${ESCAPE}\\[(\\d+)A`);

/**
 * `skep` redraws in two ways: it moves the cursor up and replaces all lines from there, or it
 * returns to the beginning of a line and replaces that line.
 */
export function finalScreen(written: string): string {
  const [first = "", ...rest] = written.replaceAll(/\r+\n/g, "\n").split(CURSOR_UP);
  let text = first;
  for (let at = 0; at < rest.length; at += 2) {
    const linesUp = Number(rest[at]);
    const kept = text.split("\n").slice(0, -1 - linesUp);
    text = [...kept, rest[at + 1]].join("\n");
  }
  return text
    .split("\n")
    .map((line) => stripVTControlCharacters(line.slice(line.lastIndexOf("\r") + 1)).trimEnd())
    .join("\n")
    .trim();
}
