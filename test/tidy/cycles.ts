/**
 * Finds imports that run in a circle. The entries of each folder, its files and its subfolders, must
 * have an order in which each imports only those before it. Imports of types count, too.
 */
import { areaOf, type Finding, isTest, type Tree } from "./source-tree.js";

/** From an entry of a folder to the entries of that folder that it imports, with one such import. */
type Graph = Map<string, Map<string, Finding>>;

export function importCycles(tree: Tree): Finding[] {
  const graph = importsBetweenSiblings(tree);
  return [...graph].flatMap(([entry, imported]) =>
    [...imported].filter(([other]) => reaches(graph, other, entry)).map(([, finding]) => finding),
  );
}

function importsBetweenSiblings(tree: Tree): Graph {
  const graph: Graph = new Map();
  for (const { imports, path } of tree.values()) {
    if (isTest(path) || areaOf(path) === "test") continue;
    for (const { line, target } of imports) {
      if (target === undefined || target === path) continue;
      const [from, to] = [path.split("/"), target.split("/")];
      const depth = from.findIndex((name, index) => name !== to[index]) + 1;
      const [entry, other] = [from.slice(0, depth).join("/"), to.slice(0, depth).join("/")];
      const message = `imports ${target}, but ${other} depends on ${entry}`;
      const imported = graph.get(entry) ?? new Map<string, Finding>();
      graph.set(entry, imported.set(other, { path, line, message }));
    }
  }
  return graph;
}

function reaches(graph: Graph, start: string, goal: string): boolean {
  // Iteration over a Set includes entries added during the loop.
  const found = new Set([start]);
  for (const entry of found) for (const next of graph.get(entry)?.keys() ?? []) found.add(next);
  return found.has(goal);
}
