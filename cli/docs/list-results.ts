/** What `skep docs WORDS` prints: the command for each page that was found, and a line of the page. */
import type { SearchResult } from "../../shared/manual/search.js";
import { termsOf } from "../../shared/manual/search-terms.js";
import { wrap } from "../output/wrap.js";

const INDENT = "    ";

/** A line that is cut at its beginning keeps this many words before the match. */
const WORDS_BEFORE_MATCH = 4;

export function listResults(
  results: readonly SearchResult[],
  query: string,
  width: number,
): string {
  const entries = results.map(({ context, page, section }) => {
    const command = `skep docs ${page.topic} ${section}`.trimEnd();
    const lines = [page.title, excerpt(context, query, width - INDENT.length)];
    return [command, ...lines.filter(Boolean).map((line) => INDENT + line)].join("\n");
  });
  return `${entries.join("\n\n")}\n`;
}

/** Cuts a long text down to a line that has a word of the query. */
function excerpt(text: string, query: string, width: number): string {
  if (text.length <= width) return text;
  const wanted = termsOf(query);
  const hasMatch = (part: string): boolean => termsOf(part).some((term) => wanted.includes(term));
  const firstLine = (whole: string): string => {
    const [line = "", ...rest] = wrap(whole, width - " …".length);
    return rest.length === 0 ? line : `${line} …`;
  };
  const words = text.split(/ +/);
  const beginning = firstLine(words.join(" "));
  const start = words.findIndex(hasMatch) - WORDS_BEFORE_MATCH;
  if (hasMatch(beginning) || start <= 0) return beginning;
  return firstLine(["…", ...words.slice(start)].join(" "));
}
