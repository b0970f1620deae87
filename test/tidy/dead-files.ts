/** Finds unused files: those that no program and no test imports, except their own unit test. */
import { type Finding, isCode, isTest, type Tree } from "./source-tree.js";

/** @param entries programs started from outside; `*` matches any name in a folder */
export function deadFiles(tree: Tree, entries: readonly string[]): Finding[] {
  const isEntry = matcherOf(entries);
  const roots = [...tree.keys()].filter((path) => isTest(path) || isEntry(path));
  const reached = reachableFrom(roots, tree);
  return [...tree.keys()]
    .filter((path) => isCode(path) && !reached.has(path))
    .map((path) => ({ path, message: "is unused, or only used by its own test" }));
}

/** Entries whose file is gone, so that the list stays correct. A pattern need not match any. */
export function entriesWithoutFile(tree: Tree, entries: readonly string[]): string[] {
  return entries.filter((entry) => !entry.includes("*") && !tree.has(entry));
}

function reachableFrom(roots: readonly string[], tree: Tree): Set<string> {
  const reached = new Set(roots);
  // Iteration over a Set includes entries added during the loop.
  for (const path of reached) {
    for (const { target } of tree.get(path)?.imports ?? [])
      if (target !== undefined && !isTwin(path, target)) reached.add(target);
  }
  return reached;
}

/** The unit test of a file does not count as a use. */
function isTwin(testPath: string, path: string): boolean {
  return isTest(testPath) && testPath.replace(/\.test\.ts$/, ".ts") === path;
}

function matcherOf(entries: readonly string[]): (path: string) => boolean {
  const patterns = entries.map((entry) => {
    const literals = entry.split("*").map((part) => RegExp.escape(part));
    return new RegExp(`^${literals.join("[^/]*")}$`);
  });
  return (path) => patterns.some((pattern) => pattern.test(path));
}
