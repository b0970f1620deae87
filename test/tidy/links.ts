/** Finds links in the manual, and paths of the sources that it names, which lead to nothing. */
import { dirname, join } from "node:path/posix";

import { sectionName } from "../../shared/manual/core/topics.js";
import type { Finding, Tree } from "./source-tree.js";

const LINK = /\]\((?!https?:)([^)#]*)(?:#([^)]*))?\)/g;
/** The path of a source file, written as code. */
const SOURCE_PATH = /`((?:bench|cli|dashboard|manager|node|shared|test|worker)\/[\w./-]*\.tsx?)`/g;

export function brokenLinks(tree: Tree): Finding[] {
  const pages = [...tree.values()].filter(({ path }) => path.endsWith(".md"));
  return pages.flatMap(({ path, text }) =>
    [...text.matchAll(LINK)].flatMap(([link, file = "", section]) => {
      const target = file === "" ? path : join(dirname(path), file);
      // The tree has neither pictures nor folders.
      if (!/\.(md|ts|yaml)$/.test(target)) return [];
      const found = tree.get(target)?.text;
      const exists =
        found !== undefined && (section === undefined || sectionsOf(found).includes(section));
      return exists ? [] : [{ path, message: `has the broken link ${link.slice(1)}` }];
    }),
  );
}

export function missingPaths(tree: Tree): Finding[] {
  const pages = [...tree.values()].filter(({ path }) => path.endsWith(".md"));
  return pages.flatMap(({ path, text }) =>
    [...text.matchAll(SOURCE_PATH)]
      .map(([, named = ""]) => named)
      .filter((named) => !tree.has(named))
      .map((named) => ({ path, message: `names ${named}, which does not exist` })),
  );
}

function sectionsOf(text: string): string[] {
  return [...text.matchAll(/^#+ (.*)$/gm)].map(([, title = ""]) => sectionName(title));
}
