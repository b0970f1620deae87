/** Names the usual causes of errors in YAML that people have typed or copied. */

const QUOTED_OR_COMMENT = /"[^"]*"|'[^']*'|(?:^|\s)#.*/g;
/** A name after `*` is probably meant as an alias. */
const RESERVED_START = /(?:^\s*(?:-\s+)?|:\s+|[[,]\s*)(@|\*(?![\w-]))/;

/** @returns why a line with a value such as `@daily` or `*.example.com` is not valid */
export function missingQuotes(line: string): string | undefined {
  const [, first] = RESERVED_START.exec(line.replaceAll(QUOTED_OR_COMMENT, '""')) ?? [];
  return first && `a value that begins with ${first} needs quotes in YAML: write "${first}…"`;
}
