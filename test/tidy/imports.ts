/** Finds the imports of a file, in every syntax that TypeScript has for them. */
import { dirname, join } from "node:path/posix";

import * as ts from "typescript/ast";

import { lineOf, nodesOf } from "./syntax-tree.js";

export interface Import {
  /** As written: `./store.js`, `node:fs`, `dockerode`. */
  readonly specifier: string;
  /** The imported file; undefined for packages and missing files. */
  readonly target: string | undefined;
  /** `type` imports do not exist at run time; `dynamic` ones are not loaded with the importing file. */
  readonly kind: "type" | "value" | "dynamic";
  readonly line: number;
}

/** @param paths all files of the repository, to find the source behind a `.js` specifier */
export function importsOf(path: string, text: string, paths: ReadonlySet<string>): Import[] {
  return nodesOf(path, text).flatMap((node) => {
    const specified = specifierOf(node);
    if (specified === undefined) return [];
    return { ...specified, target: resolve(path, specified.specifier, paths), line: lineOf(node) };
  });
}

function specifierOf(node: ts.Node): Pick<Import, "specifier" | "kind"> | undefined {
  if (ts.isImportDeclaration(node)) return importOf(node.moduleSpecifier, kindOfImport(node));
  if (ts.isExportDeclaration(node) && node.moduleSpecifier !== undefined)
    return importOf(node.moduleSpecifier, node.isTypeOnly ? "type" : "value");
  if (ts.isImportTypeNode(node) && ts.isLiteralTypeNode(node.argument))
    return importOf(node.argument.literal, "type");
  if (ts.isCallExpression(node) && node.expression.kind === ts.SyntaxKind.ImportKeyword)
    return importOf(node.arguments[0], "dynamic");
  // `new URL("./wrapper.js", import.meta.url)` refers to a file that is run as a process or thread.
  if (ts.isNewExpression(node) && node.expression.getText() === "URL")
    return node.arguments?.[1]?.getText() === "import.meta.url"
      ? importOf(node.arguments[0], "dynamic")
      : undefined;
  return undefined;
}

function importOf(
  node: ts.Node | undefined,
  kind: Import["kind"],
): Pick<Import, "specifier" | "kind"> | undefined {
  return node !== undefined && ts.isStringLiteral(node)
    ? { specifier: node.text, kind }
    : undefined;
}

/** `import { type A } from` counts as a value: it loads the module (verbatimModuleSyntax). */
function kindOfImport(node: ts.ImportDeclaration): Import["kind"] {
  return node.importClause?.phaseModifier === ts.SyntaxKind.TypeKeyword ? "type" : "value";
}

function resolve(from: string, specifier: string, paths: ReadonlySet<string>): string | undefined {
  if (!specifier.startsWith(".")) return undefined;
  const path = join(dirname(from), specifier);
  return [path.replace(/\.js$/, ".ts"), path.replace(/\.js$/, ".tsx"), path].find((candidate) =>
    paths.has(candidate),
  );
}
