/** Splits a command as Compose does: `#` begins no comment, and `\` escapes any character. */
import { ComposeFileError } from "./problems.js";

const PART = /\s+|'([^']*)'|"((?:[^"\\]|\\[^])*)"|`[^`]*`|\$\([^()]*\)|\\[^]|[^]/g;
const ESCAPES: Readonly<Record<string, string>> = { n: "\n", t: "\t" };

export interface CommandWords {
  readonly words: readonly string[];
  /** The first operator of a shell outside quotes, at which Compose ends the command. */
  readonly operator?: string | undefined;
}

/** @throws ComposeFileError */
export function commandWords(line: string): CommandWords {
  const words: (string | undefined)[] = [];
  let operator: string | undefined;
  for (const [part, single, double] of line.matchAll(PART)) {
    if (/^["'\\]$/.test(part))
      throw new ComposeFileError("unterminated quote or backslash at the end");
    if (/^[;&|<>]$/.test(part)) operator ??= part;
    if (/^\s/.test(part)) words.push(undefined);
    else words.push((words.pop() ?? "") + (single ?? unescaped(double ?? part)));
  }
  return { words: words.filter((word) => word !== undefined), operator };
}

function unescaped(text: string): string {
  return text.replaceAll(/\\([^])/g, (_, letter: string) => ESCAPES[letter] ?? letter);
}
