/** What `skep docs` prints without a topic: each page with its topic and its title. */
import { CONTENTS_PATH } from "../../shared/manual/core/topics.js";
import type { Manual, Page } from "../../shared/manual/manual.js";

/** A page is in the first group that has its path. */
const GROUPS = [
  { heading: "Tutorials", paths: /^docs\/tutorial\// },
  { heading: "Guides", paths: /^docs\/guides\// },
  { heading: "Reference", paths: /^docs\/(?!design\/)|^(CHANGELOG|README|SECURITY)\.md$/ },
  { heading: "Design", paths: /^docs\/|^[^/]+$/ },
];

export function listPages(manual: Manual): string {
  const pages = inOrderOfContents(manual).filter((page) => groupOf(page) !== undefined);
  const width = Math.max(...pages.map(({ topic }) => topic.length));
  const lists = GROUPS.map((group) => {
    const lines = pages
      .filter((page) => groupOf(page) === group)
      .map(({ title, topic }) => `  ${topic.padEnd(width)}  ${title}\n`);
    return `${group.heading}:\n${lines.join("")}`;
  });
  const usage = "Run 'skep docs TOPIC [SECTION]' to read a page, or 'skep docs WORDS' to search.\n";
  return [usage, ...lists].join("\n");
}

function groupOf({ path }: Page): (typeof GROUPS)[number] | undefined {
  return GROUPS.find(({ paths }) => paths.test(path));
}

/** The table of contents keeps related pages together. The pages that it lacks come last. */
function inOrderOfContents(manual: Manual): Page[] {
  const contents = manual.pagesNamed(CONTENTS_PATH)[0]?.text ?? "";
  const position = ({ path }: Page): number => {
    const at = contents.lastIndexOf(`](${path.replace(/^docs\//, "")})`);
    return at < 0 ? contents.length : at;
  };
  return manual.pages().sort((a, b) => position(a) - position(b));
}
