/** A test that returns early passes without its assertions, and the report does not show it. */
import ts from "typescript";

import { type Finding, isTest, type SourceFile, type Tree } from "./source-tree.js";

const MESSAGE = "ends a test early: assert, or use context.skip(condition, reason)";

export function earlyReturns(tree: Tree): Finding[] {
  return [...tree.values()]
    .filter(({ path, text }) => isTest(path) && text.includes("return;"))
    .flatMap(earlyReturnsIn);
}

function earlyReturnsIn({ path, text }: SourceFile): Finding[] {
  const source = ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);
  const findings: Finding[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isReturnStatement(node) && node.expression === undefined && isInTestBody(node)) {
      const line = source.getLineAndCharacterOfPosition(node.getStart()).line + 1;
      findings.push({ path, line, message: MESSAGE });
    }
    ts.forEachChild(node, visit);
  };
  visit(source);
  return findings;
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
