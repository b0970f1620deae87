/** A test that returns early passes without its assertions, and the report does not show it. */
import * as ts from "typescript/ast";

import { type Finding, isTest, type SourceFile, type Tree } from "./source-tree.js";
import { lineOf, nodesOf } from "./syntax-tree.js";

const MESSAGE = "ends a test early: assert, or use context.skip(condition, reason)";

export function earlyReturns(tree: Tree): Finding[] {
  return [...tree.values()]
    .filter(({ path, text }) => isTest(path) && text.includes("return;"))
    .flatMap(earlyReturnsIn);
}

function earlyReturnsIn({ path, text }: SourceFile): Finding[] {
  return nodesOf(path, text)
    .filter((node) => ts.isReturnStatement(node) && node.expression === undefined)
    .filter(isInTestBody)
    .map((node) => ({ path, line: lineOf(node), message: MESSAGE }));
}

/** A `return` in a loop is allowed: it ends a search, and an assertion follows the loop. */
function isInTestBody(node: ts.Node): boolean {
  const call = ts.findAncestor(
    node,
    (outer) => ts.isFunctionLike(outer) || ts.isIterationStatement(outer, false),
  )?.parent;
  if (call === undefined || !ts.isCallExpression(call)) return false;
  return /^(test|releaseTest)\b/.test(call.expression.getText());
}
