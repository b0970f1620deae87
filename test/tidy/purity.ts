/**
 * Finds uses of the clock and of randomness in core/, whose results must only depend on its
 * arguments.
 */
import * as ts from "typescript/ast";

import { type Finding, isCode, isCore, type SourceFile, type Tree } from "./source-tree.js";
import { lineOf, nodesOf } from "./syntax-tree.js";

const AMBIENT = new Set([
  "Date.now",
  "Math.random",
  "performance.now",
  "process.hrtime",
  "crypto.randomUUID",
  "crypto.getRandomValues",
]);

export function globalClockAndRandom(tree: Tree): Finding[] {
  return [...tree.values()]
    .filter((file) => isCode(file.path) && isCore(file.path))
    .flatMap((file) => usesIn(file));
}

function usesIn({ path, text }: SourceFile): Finding[] {
  return nodesOf(path, text).flatMap((node) => {
    const use = ambientUse(node);
    if (use === undefined) return [];
    const message = `uses ${use}: core/ takes time and randomness as arguments`;
    return { path, line: lineOf(node), message };
  });
}

function ambientUse(node: ts.Node): string | undefined {
  if (ts.isPropertyAccessExpression(node)) {
    const name = node.getText().replace(/^globalThis\./, "");
    return AMBIENT.has(name) ? name : undefined;
  }
  // With an argument, `new Date(atMs)` is a pure conversion.
  if (ts.isNewExpression(node) && (node.arguments?.length ?? 0) === 0)
    return node.expression.getText() === "Date" ? "new Date()" : undefined;
  if (ts.isCallExpression(node)) return node.expression.getText() === "Date" ? "Date()" : undefined;
  return undefined;
}
