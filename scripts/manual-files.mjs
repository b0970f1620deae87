/**
 * The files of the manual that packages contain: the pages, the examples, and whatever a page links to.
 * `bootstrap.mjs` uses it on a fresh clone, so this file only uses Node's own modules.
 */
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path/posix";

const FIRST_PATHS = ["README.md", "docs", "deploy/examples"];

const LINKED_PATH = /(?<=\]\()(?!https?:)[^)#]+/g;

const PICTURE = /\.(png|svg)$/;

/** What trying an example leaves in a clone, such as `.env`, must not be published. */
const NOT_SHIPPED = /^(\.|node_modules$)/;

/**
 * @param {string} root of the repository
 * @returns {string[]} relative to it, sorted
 */
export function manualPaths(root) {
  const paths = new Set(FIRST_PATHS.flatMap((path) => filesAt(root, path)));
  // The loop also visits the paths that it adds.
  for (const page of paths) {
    if (!page.endsWith(".md")) continue;
    const links = readFileSync(join(root, page), "utf8").match(LINKED_PATH) ?? [];
    const linked = links.flatMap((link) => filesAt(root, join(dirname(page), link)));
    for (const path of linked) paths.add(path);
  }
  return [...paths].sort();
}

/**
 * @param {string} root of the repository
 * @returns {import("../shared/docker-api/manual-files.js").ManualFiles}
 */
export function readManualFiles(root) {
  /** @type {Record<string, string>} */
  const texts = {};
  /** @type {Record<string, string>} */
  const pictures = {};
  for (const path of manualPaths(root)) {
    if (PICTURE.test(path)) pictures[path] = readFileSync(join(root, path), "base64");
    else texts[path] = readFileSync(join(root, path), "utf8");
  }
  return { texts, pictures };
}

/**
 * @param {string} root
 * @param {string} path of a file or a folder
 * @returns {string[]}
 */
function filesAt(root, path) {
  if (!existsSync(join(root, path))) return [];
  if (statSync(join(root, path)).isFile()) return [path];
  return readdirSync(join(root, path))
    .filter((name) => !NOT_SHIPPED.test(name))
    .flatMap((name) => filesAt(root, join(path, name)));
}
