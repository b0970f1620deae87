/**
 * Protects the terminal from the program's output. Names, labels and messages come from users and
 * engines, so text is written without control characters. Skep writes its own control sequences as
 * bytes, which pass unchanged.
 */
import { printableLines } from "../shared/printable-text.js";
import type { OutputStream } from "./context.js";

const ESCAPE = "\u001B";
/** Matches the escape character as a string in a `--format` template spells it. */
const QUOTED_ESCAPE = /\\(?:x1b|u001b|033)/i;

/** @param words the command line. If it contains an escape character, the user wants colors. */
export function printableOutput(stream: OutputStream, words: readonly string[]): OutputStream {
  const hasColors = words.some((word) => word.includes(ESCAPE) || QUOTED_ESCAPE.test(word));
  // A program that reads the output gets the text as it is, as from docker.
  if (!stream.isTerminal || hasColors) return stream;
  return {
    write: (text) => stream.write(typeof text === "string" ? printableLines(text) : text),
    drained: () => stream.drained(),
    isTerminal: true,
    get columns() {
      return stream.columns;
    },
  };
}

/** Moves the cursor, clears the screen or sets a style. */
export function writeControls(stream: OutputStream, text: string): void {
  stream.write(Buffer.from(text));
}
