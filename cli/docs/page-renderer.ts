/** Turns the Markdown of a page into wrapped text. A link is followed by the command that shows its page. */
import type { MarkedToken, Token, Tokens } from "marked";

import type { Manual, Page } from "../../shared/manual/manual.js";
import { standardTokens } from "../../shared/manual/sections.js";
import { visibleLength, wrap } from "../output/wrap.js";
import { layoutTable, separated } from "./layout-table.js";

/** Keeps a command in one line. It is printed as an ordinary space, so that the command can be pasted. */
const NO_BREAK_SPACE = "\u00A0";

const CODE_INDENT = "    ";

/** The numbers that switch a style on and off (ECMA-48, SGR). */
const STYLES = {
  bold: { on: 1, off: 22 },
  italic: { on: 3, off: 23 },
  code: { on: 36, off: 39 },
  link: { on: 32, off: 39 },
} as const;

export interface Appearance {
  readonly width: number;
  readonly hasStyles: boolean;
}

export class PageRenderer {
  readonly #manual: Manual;
  readonly #page: Page;
  readonly #appearance: Appearance;

  constructor(manual: Manual, page: Page, appearance: Appearance) {
    this.#manual = manual;
    this.#page = page;
    this.#appearance = appearance;
  }

  /** @param blocks the blocks of the page, or of one of its sections */
  render(blocks: readonly MarkedToken[]): string {
    return separated(this.#blocks(blocks, this.#appearance.width))
      .map((line) => `${line.replaceAll(NO_BREAK_SPACE, " ").trimEnd()}\n`)
      .join("");
  }

  /** @returns the lines of each block that has some */
  #blocks(blocks: readonly Token[], width: number): string[][] {
    return standardTokens(blocks)
      .map((block) => this.#block(block, width))
      .filter((lines) => lines.length > 0);
  }

  #block(block: MarkedToken, width: number): string[] {
    if (block.type === "heading") return this.#heading(block, width);
    if (block.type === "list") return this.#list(block, width);
    if (block.type === "table") return this.#table(block, width);
    if (block.type === "paragraph" || block.type === "text")
      return wrap(this.#inline(block.tokens), width);
    // Code is not wrapped, so that it can be pasted.
    if (block.type === "code") return block.text.split("\n").map((line) => CODE_INDENT + line);
    if (block.type === "blockquote")
      return separated(this.#blocks(block.tokens, width - 2)).map((line) => `| ${line}`);
    if (block.type === "hr") return ["-".repeat(width)];
    // The remaining kinds of blocks, empty lines and comments, print nothing.
    return [];
  }

  #heading({ depth, tokens }: Tokens.Heading, width: number): string[] {
    const lines = wrap(this.#styled("bold", this.#inline(tokens)), width);
    const length = Math.max(...lines.map(visibleLength));
    const underline = ["=", "-"][depth - 1] ?? "~";
    return [...lines, underline.repeat(length)];
  }

  #list({ items, loose, ordered, start }: Tokens.List, width: number): string[] {
    const entries = items.map(({ tokens }, index) => {
      const marker = ordered ? `${Number(start) + index}. ` : "- ";
      const blocks = this.#blocks(tokens, width - marker.length);
      const lines = loose ? separated(blocks) : blocks.flat();
      return lines.map((line, at) => (at === 0 ? marker : " ".repeat(marker.length)) + line);
    });
    return loose ? separated(entries) : entries.flat();
  }

  #table({ header, rows }: Tokens.Table, width: number): string[] {
    return layoutTable(
      header.map(({ tokens }) => this.#styled("bold", this.#inline(tokens))),
      rows.map((row) => row.map(({ tokens }) => this.#inline(tokens))),
      width,
    );
  }

  #inline(tokens: readonly Token[] | undefined): string {
    const spans = standardTokens(tokens).map((token) => this.#span(token));
    return spans.join("").replaceAll(/\n */g, " ");
  }

  #span(token: MarkedToken): string {
    if (token.type === "link") return this.#link(token);
    if (token.type === "image") return `[Picture: ${token.text}]`;
    if (token.type === "strong") return this.#styled("bold", this.#inline(token.tokens));
    if (token.type === "em") return this.#styled("italic", this.#inline(token.tokens));
    if (token.type === "codespan")
      return this.#appearance.hasStyles ? this.#styled("code", token.text) : `\`${token.text}\``;
    return token.type === "escape" ? token.text : token.raw;
  }

  #link({ href, raw, tokens }: Tokens.Link): string {
    // Markdown makes a link of each address in the text.
    if (!raw.startsWith("[")) return raw;
    const link = this.#manual.follow(this.#page, href);
    const target = link === undefined ? href : `skep docs ${link.page.topic} ${link.section}`;
    const unbroken = target.trimEnd().replaceAll(" ", NO_BREAK_SPACE);
    return `${this.#inline(tokens)} (${this.#styled("link", unbroken)})`;
  }

  /** Each word has its own sequences, so that no style continues into the next column of a table. */
  #styled(style: keyof typeof STYLES, text: string): string {
    if (!this.#appearance.hasStyles) return text;
    const { off, on } = STYLES[style];
    return text.replaceAll(/[^ ]+/g, (word) => `\u001B[${on}m${word}\u001B[${off}m`);
  }
}
