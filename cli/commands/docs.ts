/** `skep docs`: shows the manual, which is part of every package. It needs no daemon. */
import { fileURLToPath } from "node:url";

import type { ManualFiles } from "../../shared/docker-api/manual-files.js";
import { Manual } from "../../shared/manual/manual.js";
import { ManualSearch } from "../../shared/manual/search.js";
import { parseBlocks } from "../../shared/manual/sections.js";
import { ANY_ARGUMENTS, defineCommand } from "../command.js";
import { type CommandContext, printLine } from "../context.js";
import { exportManual } from "../docs/export-manual.js";
import { findTopic, sectionsOfPage } from "../docs/find-topic.js";
import { listPages } from "../docs/list-pages.js";
import { listResults } from "../docs/list-results.js";
import { type Appearance, PageRenderer } from "../docs/page-renderer.js";
import { showPaged } from "../docs/pager.js";
import { UsageError } from "../errors.js";
import { text } from "../flags/flag.js";

/** The code of the bundled `skep` is one level below the bundle's folder. */
export const MANUAL_FILE = fileURLToPath(new URL("../manual.json", import.meta.url));

/** Longer lines are hard to read. A terminal that does not know its size reports 0 columns. */
const WIDTH_MAX = 100;
const WIDTH_MIN = 40;

export const docsCommand = defineCommand({
  name: "docs",
  summary: "Show a page of the manual, search it, or list the pages",
  synopsis: "[OPTIONS] [TOPIC [SECTION]|WORD...]",
  arguments: ANY_ARGUMENTS,
  completion: { kind: "computed", wordsAfter: nextWords },
  flags: {
    export: text("Write the pages, the examples and the templates into this new directory", {
      completion: { kind: "files" },
    }),
  },
  run(context, { args, flags }) {
    const files = readManualFiles((path) => context.readText(path));
    if (flags.export === undefined) {
      showPaged(context, textOf(new Manual(files), args, appearanceOf(context)));
    } else {
      if (args.length > 0) throw new UsageError("--export writes all pages, and takes no topic");
      exportManual(files, flags.export);
      printLine(context.stdout, `Wrote the manual and its examples to ${flags.export}`);
    }
    return Promise.resolve();
  },
});

function textOf(manual: Manual, args: readonly string[], appearance: Appearance): string {
  if (args.length === 0) return listPages(manual);
  const found = findTopic(manual, args);
  if (found === undefined) return search(manual, args.join(" "), appearance);
  const { page, section } = found;
  // Users redirect a template into a file.
  if (page.kind === "file") return page.text;
  const blocks = section?.blocks ?? parseBlocks(page.text);
  return new PageRenderer(manual, page, appearance).render(blocks);
}

function search(manual: Manual, query: string, { width }: Appearance): string {
  const results = new ManualSearch(manual).find(query);
  if (results.length > 0) return listResults(results, query, width);
  throw new UsageError(`the manual has nothing about "${query}" ('skep docs' lists the pages)`);
}

function appearanceOf({ env, stdout }: CommandContext): Appearance {
  return {
    width: Math.max(WIDTH_MIN, Math.min(stdout.columns, WIDTH_MAX)),
    hasStyles: stdout.isTerminal && !env["NO_COLOR"] && env["TERM"] !== "dumb",
  };
}

/** The topics, and then the sections of the chosen page. */
function nextWords(args: readonly string[], readText: (path: string) => string): string[] {
  const manual = new Manual(readManualFiles(readText));
  const [topic] = args;
  if (topic === undefined) return manual.pages().map((page) => page.topic);
  const pages = manual.placesNamed(topic, "").map(({ page }) => page);
  if (args.length > 1 || pages.length > 1) return [];
  return pages.flatMap(sectionsOfPage).map(({ name }) => name);
}

function readManualFiles(readText: (path: string) => string): ManualFiles {
  return JSON.parse(readText(MANUAL_FILE)) as ManualFiles;
}
