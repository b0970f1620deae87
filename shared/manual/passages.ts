/** The plain text of a page, divided at its headings, for the search. */
import type { MarkedToken, Token } from "marked";

import { parseBlocks, sectionsOf, standardTokens } from "./sections.js";

export interface Passage {
  /** The name of the section. It and the heading are empty for the text below the title. */
  readonly section: string;
  readonly heading: string;
  /** Sentences, rows of tables, and lines of code. */
  readonly lines: string[];
}

export function passagesOf(markdown: string): Passage[] {
  const blocks = parseBlocks(markdown);
  const sections = sectionsOf(blocks);
  const passages: Passage[] = [{ section: "", heading: "", lines: [] }];
  for (const block of blocks) {
    const section = sections.find(({ heading }) => heading === block);
    if (section === undefined) passages.at(-1)?.lines.push(...linesOf(block));
    else passages.push({ section: section.name, heading: section.heading.text, lines: [] });
  }
  return passages;
}

function linesOf(block: MarkedToken): string[] {
  if (block.type === "paragraph" || block.type === "text")
    return plainText(block.tokens).split(/(?<=[.?!]) (?=[A-Z`])/);
  if (block.type === "code") return block.text.match(/\S.*/g) ?? [];
  if (block.type === "table")
    return block.rows.map((row) => row.map(({ tokens }) => plainText(tokens)).join(": "));
  if (block.type === "list")
    return block.items.flatMap(({ tokens }) => standardTokens(tokens).flatMap(linesOf));
  return block.type === "blockquote" ? standardTokens(block.tokens).flatMap(linesOf) : [];
}

/** A link is reduced to its text, so that the path of its target is not found. */
function plainText(tokens: readonly Token[] | undefined): string {
  const spans = standardTokens(tokens).map((token) =>
    "tokens" in token ? plainText(token.tokens) : token.raw,
  );
  return spans.join("").replaceAll(/\n */g, " ");
}
