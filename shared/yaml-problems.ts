/** Finds two problems that the YAML parser explains badly: deep nesting, and missing quotes. */
import { Lexer, Parser } from "yaml";

/**
 * This is far deeper than any file that people write. The second stage of the parser is recursive,
 * and the process ends without an error if it exhausts the stack within a regular expression.
 */
const OPEN_NODES_MAX = 400;

export function isNestedTooDeeply(text: string): boolean {
  const parser = new Parser();
  for (const lexeme of new Lexer().lex(text)) {
    // `next` is a generator, so it parses only while it is iterated.
    for (const _document of parser.next(lexeme));
    if (parser.stack.length > OPEN_NODES_MAX) return true;
  }
  return false;
}

const QUOTED_OR_COMMENT = /"[^"]*"|'[^']*'|(?:^|\s)#.*/g;
/** A name after `*` is probably meant as an alias. */
const RESERVED_START = /(?:^\s*(?:-\s+)?|:\s+|[[,]\s*)(@|\*(?![\w-]))/;

/** @returns why a line with a value such as `@daily` or `*.example.com` is not valid */
export function missingQuotes(line: string): string | undefined {
  const [, first] = RESERVED_START.exec(line.replaceAll(QUOTED_OR_COMMENT, '""')) ?? [];
  return first && `a value that begins with ${first} needs quotes in YAML: write "${first}…"`;
}
