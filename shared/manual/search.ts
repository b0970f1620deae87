/**
 * Searches the text of the manual. MiniSearch ranks the pages by BM25, so a whole question works as a
 * query: its rare words decide.
 */
import MiniSearch from "minisearch";

import type { Manual, Page } from "./manual.js";
import { type Passage, passagesOf } from "./passages.js";
import { termOf, termsOf, wordsOf } from "./search-terms.js";

export interface SearchResult {
  readonly page: Page;
  /** The name of the section that matches best; empty if the page as a whole does. */
  readonly section: string;
  /** The sentence or line that matches best. */
  readonly context: string;
}

/** This many results fit on a screen. */
const RESULTS_MAX = 6;

/** A page that has a word in its title is about it, while a page with the word in its text may only mention it. */
const FIELD_WEIGHTS = { title: 4, headings: 2, introduction: 1, text: 1 };

type Fields = Partial<Record<keyof typeof FIELD_WEIGHTS, string>>;

/** Most readers want a guide. A page has the weight of the first pattern that matches its path. */
const PAGE_WEIGHTS = [
  { paths: /^docs\/guides\//, weight: 1 },
  { paths: /^docs\/(?!design\/|README)/, weight: 0.35 },
  { paths: /^/, weight: 0.15 },
];

export class ManualSearch {
  readonly #pages: readonly { readonly page: Page; readonly passages: readonly Passage[] }[];
  readonly #index = createIndex();

  constructor(manual: Manual) {
    this.#pages = manual.pages().map((page) => ({ page, passages: passagesOf(page.text) }));
    for (const [id, { page, passages }] of this.#pages.entries()) {
      this.#index.add({
        id,
        title: `${page.topic} ${page.title}`,
        headings: passages.map(({ heading }) => heading).join(" "),
        introduction: passages[0]?.lines.join(" "),
        text: passages.flatMap(({ lines }) => lines).join(" "),
      });
    }
  }

  /** @returns the best pages, each once, and the best first */
  find(query: string): SearchResult[] {
    const found = this.#index.search(query, {
      boostDocument: (id: number) => weightOf(this.#pages[id]?.page.path ?? ""),
    });
    return found
      .slice(0, RESULTS_MAX)
      .flatMap(({ id }) => this.#pages[id as number] ?? [])
      .map(({ page, passages }) => bestPlace(page, passages, query));
  }
}

function weightOf(path: string): number {
  return PAGE_WEIGHTS.find(({ paths }) => paths.test(path))?.weight ?? 0;
}

/** A reader begins at the top of a page whose title has most words of the query. */
function bestPlace(page: Page, passages: readonly Passage[], query: string): SearchResult {
  const terms = termsOf(query);
  const titleTerms = termsOf(`${page.topic} ${page.title}`);
  const isAboutQuery = terms.filter((term) => titleTerms.includes(term)).length >= terms.length / 2;
  const filled = passages.filter(({ lines }) => lines.length > 0);
  const best = isAboutQuery ? undefined : bestMatch(filled, query, fieldsOf);
  const { lines = [], section = "" } = best ?? filled[0] ?? {};
  const line = best && bestMatch(lines, query, (text) => ({ text }));
  return { page, section, context: line ?? lines[0] ?? "" };
}

function fieldsOf({ heading, lines }: Passage): Fields {
  return { headings: heading, text: lines.join(" ") };
}

function bestMatch<T>(
  items: readonly T[],
  query: string,
  toFields: (item: T) => Fields,
): T | undefined {
  const index = createIndex();
  index.addAll(items.map((item, id) => ({ id, ...toFields(item) })));
  const [best] = index.search(query);
  return best && items[best.id as number];
}

function createIndex(): MiniSearch {
  return new MiniSearch({
    fields: Object.keys(FIELD_WEIGHTS),
    tokenize: wordsOf,
    processTerm: termOf,
    searchOptions: { boost: FIELD_WEIGHTS },
  });
}
