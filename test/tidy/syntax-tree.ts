/** Parses sources with TypeScript, whose compiler runs in a process of its own. */
import type { Node, SourceFile } from "typescript/ast";
import { API } from "typescript/sync";

/** Its process ends with this one. */
let compiler: API | undefined;

export function parseSource(path: string, text: string): SourceFile {
  compiler ??= new API();
  using retained = compiler.createSourceFile(path, text);
  return retained.sourceFile;
}

/** @returns all nodes of the file, in the order of its text */
export function nodesOf(path: string, text: string): Node[] {
  const nodes: Node[] = [];
  const visit = (node: Node): void => {
    nodes.push(node);
    node.forEachChild(visit);
  };
  visit(parseSource(path, text));
  return nodes;
}

export function lineOf(node: Node): number {
  return node.getSourceFile().getLineAndCharacterOfPosition(node.getStart()).line + 1;
}
