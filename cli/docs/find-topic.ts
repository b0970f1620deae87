/** Finds the page and the section that the arguments of `skep docs` name, or says what comes close. */
import { sectionName, shortName } from "../../shared/manual/core/topics.js";
import type { Manual, Page } from "../../shared/manual/manual.js";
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
 * @param args a topic, and the name of a section or words of its title. `PATH#SECTION` is accepted too,
 *   because the managers of earlier releases name pages in that form.
 * @throws UsageError
 */
export function findTopic(manual: Manual, args: readonly string[]): FoundTopic {
  const [name = "", ...words] = args
    .join(" ")
    .trim()
    .split(/[\s#]+/);
  const phrase = [name, ...words].join(" ");
  const page = findPage(manual, name, phrase);
  const wanted = sectionName(words.join(" "));
  if (wanted === "") return { page, section: undefined };
  // In "disaster recovery", the second word is a part of the page's title, and names no section.
  const isSection = sectionsOfPage(page).some((section) => section.name.includes(wanted));
  if (!isSection && hasWords(page.title, phrase)) return { page, section: undefined };
  return { page, section: findSection(page, wanted) };
}

export function sectionsOfPage(page: Page): Section[] {
  return page.kind === "markdown" ? sectionsOf(parseBlocks(page.text)) : [];
}

/** @param phrase all arguments, which may be a search such as "high availability" */
function findPage(manual: Manual, name: string, phrase: string): Page {
  const named = manual.pagesNamed(name.replace(/\/$/, ""));
  const [page] = named;
  if (page !== undefined && named.length === 1) return page;
  if (page !== undefined)
    throw errorWithChoices(`several pages are called "${name}"`, named.map(pageChoice));
  for (const search of [phrase, name]) {
    const choices = closeChoices(manual, search.toLowerCase());
    if (choices.length > 0)
      throw errorWithChoices(`the manual has no page "${search}", but these come close`, choices);
  }
  throw new UsageError(`the manual has no page "${name}" ('skep docs' lists the pages)`);
}

function findSection(page: Page, wanted: string): Section {
  const sections = sectionsOfPage(page);
  if (sections.length === 0) throw new UsageError(`the page ${page.topic} has no sections`);
  const exact = sections.find(({ name }) => name === wanted);
  if (exact !== undefined) return exact;
  const choicesOf = (listed: readonly Section[]): Choice[] =>
    listed.map((section) => sectionChoice(page, section));
  const containing = sections.filter(({ name }) => name.includes(wanted));
  const [first] = containing;
  if (first !== undefined && containing.length === 1) return first;
  if (first !== undefined)
    throw errorWithChoices(`several sections match "${wanted}"`, choicesOf(containing));
  const missing = `the page ${page.topic} has no section "${wanted}"`;
  const names = sections.map(({ name }) => name);
  const meant = nearest(wanted, names);
  if (meant === undefined) throw errorWithChoices(`${missing}, but these`, choicesOf(sections));
  throw new UsageError(`${missing} (did you mean 'skep docs ${page.topic} ${meant}'?)`);
}

interface Choice {
  /** The arguments of `skep docs`. */
  readonly topic: string;
  readonly title: string;
}

/** Pages with a similar name or with the word in their title, and then sections with the word. */
function closeChoices(manual: Manual, name: string): Choice[] {
  const word = sectionName(name.replace(/^.*\/|\.md$/g, ""));
  if (word === "") return [];
  const pages = manual.pages();
  const shortNames = pages
    .map(({ path }) => shortName(path))
    .filter((short) => short !== undefined);
  const meant = nearest(word, shortNames);
  const closePages = pages.filter(({ path, title }) => {
    const short = shortName(path) ?? "";
    return short === meant || hasWords(short, word) || hasWords(title, word);
  });
  const closeSections = pages.flatMap((page) =>
    sectionsOfPage(page)
      .filter((section) => hasWords(section.name, word))
      .map((section) => sectionChoice(page, section)),
  );
  return [...closePages.map(pageChoice), ...closeSections];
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
