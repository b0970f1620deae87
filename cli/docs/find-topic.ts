/** Finds the page and the section that the arguments of `skep docs` name. */
import { sectionName, shortName } from "../../shared/manual/core/topics.js";
import type { Manual, Page } from "../../shared/manual/manual.js";
import { ManualSearch } from "../../shared/manual/search.js";
import { parseBlocks, type Section, sectionsOf } from "../../shared/manual/sections.js";
import { nearest } from "../../shared/model/similar-word.js";
import { UsageError } from "../errors.js";

/** This many suggestions fit on a screen. */
const SUGGESTIONS_MAX = 15;

export interface FoundTopic {
  readonly page: Page;
  readonly section: Section | undefined;
}

/**
 * A single name that occurs nowhere in the manual is a mistake and not a search, so that a script
 * which asks for a missing page, section or template fails.
 * @param args a topic, and the name of a section or words of its title. `PATH#SECTION` is accepted too,
 *   because the managers of earlier releases name pages in that form.
 * @returns undefined if the arguments are words to search for
 * @throws UsageError
 */
export function findTopic(manual: Manual, args: readonly string[]): FoundTopic | undefined {
  const phrase = args.join(" ").trim();
  const [name = "", ...words] = phrase.split(/[\s#]+/);
  const asked = sectionName(words.join(" "));
  const places = manual.placesNamed(name.replace(/\/$/, ""), asked);
  const [place] = places;
  if (place === undefined) {
    if (words.length === 0 && !manual.mentions(name)) throw missingPage(manual, name);
    return undefined;
  }
  if (places.length > 1) {
    const choices = places.map(({ page }) => pageChoice(page));
    throw errorWithChoices(`several pages are called "${name}"`, choices);
  }
  const { page, section: wanted } = place;
  if (wanted === "") return { page, section: undefined };
  const section = findSection(page, wanted);
  // In "disaster recovery", the second word is a part of the page's title, and names no section.
  if (section !== undefined || hasWords(page.title, phrase)) return { page, section };
  if (words.length === 1 && !manual.mentions(words.join(""))) throw missingSection(page, wanted);
  return undefined;
}

export function sectionsOfPage(page: Page): Section[] {
  return page.kind === "markdown" ? sectionsOf(parseBlocks(page.text)) : [];
}

function findSection(page: Page, wanted: string): Section | undefined {
  const sections = sectionsOfPage(page);
  const exact = sections.find(({ name }) => name === wanted);
  if (exact !== undefined) return exact;
  const containing = sections.filter(({ name }) => name.includes(wanted));
  if (containing.length <= 1) return containing[0];
  const choices = containing.map((section) => sectionChoice(page, section));
  throw errorWithChoices(`several sections match "${wanted}"`, choices);
}

/** Suggests the page with a similar name, and the pages that the search finds. */
function missingPage(manual: Manual, name: string): UsageError {
  const word = name.replace(/^.*\/|\.md$/g, "").toLowerCase();
  const pages = manual.pages();
  const shortNames = pages.flatMap(({ path }) => shortName(path) ?? []);
  const meant = nearest(word, shortNames);
  const similar = pages.filter(({ path }) => meant !== undefined && shortName(path) === meant);
  const found = new ManualSearch(manual).find(word).map(({ page }) => page);
  const choices = [...new Set([...similar, ...found])].map(pageChoice);
  const missing = `the manual has no page "${name}"`;
  if (choices.length === 0) return new UsageError(`${missing} ('skep docs' lists the pages)`);
  return errorWithChoices(`${missing}, but these come close`, choices);
}

function missingSection(page: Page, wanted: string): UsageError {
  const sections = sectionsOfPage(page);
  if (sections.length === 0) return new UsageError(`the page ${page.topic} has no sections`);
  const missing = `the page ${page.topic} has no section "${wanted}"`;
  const names = sections.map(({ name }) => name);
  const meant = nearest(wanted, names);
  if (meant !== undefined)
    return new UsageError(`${missing} (did you mean 'skep docs ${page.topic} ${meant}'?)`);
  const choices = sections.map((section) => sectionChoice(page, section));
  return errorWithChoices(`${missing}, but these`, choices);
}

interface Choice {
  /** The arguments of `skep docs`. */
  readonly topic: string;
  readonly title: string;
}

/** The last word may be the beginning of a longer word, so "update" finds "updates". */
function hasWords(text: string, words: string): boolean {
  return `-${sectionName(text)}`.includes(`-${sectionName(words)}`);
}

function pageChoice({ title, topic }: Page): Choice {
  return { topic, title };
}

function sectionChoice(page: Page, { name }: Section): Choice {
  return { topic: `${page.topic} ${name}`, title: "" };
}

function errorWithChoices(reason: string, choices: readonly Choice[]): UsageError {
  const shown = choices.slice(0, SUGGESTIONS_MAX);
  const titled = shown.filter(({ title }) => title !== "");
  const width = Math.max(0, ...titled.map(({ topic }) => topic.length));
  const lines = shown.map(({ title, topic }) =>
    `  skep docs ${topic.padEnd(width)}  ${title}`.trimEnd(),
  );
  if (choices.length > shown.length) lines.push(`  and ${choices.length - shown.length} more`);
  return new UsageError([`${reason}:`, ...lines].join("\n"));
}
