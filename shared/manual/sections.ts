/** The sections of a page in Markdown. */
import { Lexer, type MarkedToken, type Token, type Tokens } from "marked";

import { sectionName } from "./core/topics.js";

export interface Section {
  /** The name is unique within the page. */
  readonly name: string;
  readonly heading: Tokens.Heading;
  /** The blocks from the heading to the next heading of the same or a higher level. */
  readonly blocks: readonly MarkedToken[];
}

export function parseBlocks(markdown: string): readonly MarkedToken[] {
  return standardTokens(Lexer.lex(markdown));
}

/** marked's type also allows the tokens of extensions, of which we use none. */
export function standardTokens(tokens: readonly Token[] = []): readonly MarkedToken[] {
  return tokens as readonly MarkedToken[];
}

/** Lists the sections of a page. Its title does not begin a section. */
export function sectionsOf(blocks: readonly MarkedToken[]): Section[] {
  const sections: Section[] = [];
  const counts = new Map<string, number>();
  for (const [start, heading] of blocks.entries()) {
    if (heading.type !== "heading" || heading.depth === 1) continue;
    const name = sectionName(heading.text);
    const repetitions = counts.get(name) ?? 0;
    counts.set(name, repetitions + 1);
    const end = blocks.findIndex(
      (block, index) => index > start && block.type === "heading" && block.depth <= heading.depth,
    );
    sections.push({
      name: repetitions === 0 ? name : `${name}-${repetitions}`,
      heading,
      blocks: blocks.slice(start, end < 0 ? undefined : end),
    });
  }
  return sections;
}
