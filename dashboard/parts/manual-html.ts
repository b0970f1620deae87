/** Turns a page of the manual into HTML whose links and pictures work in the dashboard. */
import { getDefaults, Parser, Renderer, type Tokens } from "marked";

import type { ManualFiles } from "../../shared/docker-api/manual-files.js";
import { CONTENTS_PATH } from "../../shared/manual/core/topics.js";
import { Manual, type Page } from "../../shared/manual/manual.js";
import { ManualSearch, type SearchResult } from "../../shared/manual/search.js";
import { parseBlocks, type Section, sectionsOf } from "../../shared/manual/sections.js";
import { linkToManual } from "../state/route.js";

/** A page with the section to scroll to, or else the results of a search. */
export type ManualView =
  | { readonly kind: "page"; readonly html: string; readonly section: string }
  | { readonly kind: "results"; readonly results: readonly SearchResult[] };

/** An empty topic means the contents. A topic that names no page is searched for. */
export type ViewTopic = (topic: string, section: string) => ManualView;

export function topicViewer(files: ManualFiles): ViewTopic {
  const manual = new Manual(files);
  let search: ManualSearch | undefined;
  return (topic, section) => {
    const [place, ...others] = manual.placesNamed(topic === "" ? CONTENTS_PATH : topic, section);
    if (place !== undefined && others.length === 0)
      return { kind: "page", html: htmlOf(manual, place.page), section: place.section };
    search ??= new ManualSearch(manual);
    return { kind: "results", results: search.find(topic) };
  };
}

function htmlOf(manual: Manual, page: Page): string {
  const markdown = page.kind === "file" ? asCodeBlock(page) : page.text;
  const blocks = parseBlocks(markdown);
  const renderer = new HtmlRenderer(manual, page, sectionsOf(blocks));
  return Parser.parse([...blocks], { ...getDefaults(), renderer });
}

function asCodeBlock({ text, title }: Page): string {
  return `# \`${title}\`\n\n${text.replaceAll(/^/gm, "    ")}`;
}

class HtmlRenderer extends Renderer {
  readonly #manual: Manual;
  readonly #page: Page;
  readonly #sections: readonly Section[];

  constructor(manual: Manual, page: Page, sections: readonly Section[]) {
    super();
    this.#manual = manual;
    this.#page = page;
    this.#sections = sections;
  }

  override heading(token: Tokens.Heading): string {
    const section = this.#sections.find(({ heading }) => heading === token);
    const html = super.heading(token);
    return section === undefined ? html : html.replace(">", ` id="${section.name}">`);
  }

  override link(token: Tokens.Link): string {
    const link = this.#manual.follow(this.#page, token.href);
    const href = link === undefined ? token.href : linkToManual(link.page.topic, link.section);
    return super.link({ ...token, href });
  }

  override image(token: Tokens.Image): string {
    const href = this.#manual.pictureUrl(this.#page, token.href) ?? token.href;
    return super.image({ ...token, href });
  }

  /** Tables and code scroll sideways, which the keyboard can do only if they take the focus. */
  override table(token: Tokens.Table): string {
    return `<div class="table" tabindex="0">${super.table(token)}</div>`;
  }

  override code(token: Tokens.Code): string {
    return super.code(token).replace("<pre>", '<pre class="table" tabindex="0">');
  }
}
