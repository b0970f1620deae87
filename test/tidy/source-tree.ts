/**
 * The input of the tidy rules: all text files of the repository, and the imports of code files.
 *
 * Rules are functions from a tree to findings, so that each can be tested with a few lines of code.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join, sep } from "node:path";

import { type Import, importsOf } from "./imports.js";

export interface SourceFile {
  /** Relative to the root of the repository, with `/`. */
  readonly path: string;
  readonly text: string;
  /** Empty for files that are not code. */
  readonly imports: readonly Import[];
}

export type Tree = ReadonlyMap<string, SourceFile>;

export interface Finding {
  readonly path: string;
  /** Starts at 1; undefined if the finding concerns the whole file. */
  readonly line?: number;
  readonly message: string;
}

const CODE = /\.(tsx?|js|mjs)$/;
const TEXT = /(\.(tsx?|js|mjs|json|md|ya?ml|proto|sh|txt|service)|\/run|\/pre-commit|\.npmrc)$/;
const IGNORED_FOLDERS = new Set([".cache", ".git", "node_modules", "dist", "coverage", "fixtures"]);

export function readTree(root: string): Tree {
  const paths = readdirSync(root, { withFileTypes: true })
    .filter((entry) => !IGNORED_FOLDERS.has(entry.name))
    .flatMap((entry) => (entry.isDirectory() ? filesBelow(root, entry.name) : [entry.name]));
  const texts = paths
    .filter((path) => TEXT.test(path))
    .sort()
    .map((path) => [path, readFileSync(join(root, path), "utf8")] as const);
  return treeOf(Object.fromEntries(texts));
}

/** Creates a tree from texts by path. */
export function treeOf(texts: Readonly<Record<string, string>>): Tree {
  const paths = new Set(Object.keys(texts));
  return new Map(
    Object.entries(texts).map(([path, text]) => {
      const imports = isCode(path) ? importsOf(path, text, paths) : [];
      return [path, { path, text, imports }];
    }),
  );
}

export function isCode(path: string): boolean {
  return CODE.test(path);
}

export function isTest(path: string): boolean {
  return path.endsWith(".test.ts");
}

/** The top-level folder: `manager` for `manager/store/store.ts`, empty for files at the root. */
export function areaOf(path: string): string {
  return path.includes("/") ? path.slice(0, path.indexOf("/")) : "";
}

/** Whether the file must be pure: in a `core/` folder, in `shared/model/` or at the top of `shared/features/`, except tests. */
export function isCore(path: string): boolean {
  // The table of settings, which is pure, reads the list of features.
  const pure = /(^|\/)core\/|^shared\/model\/|^shared\/features\/[^/]+$/.test(path);
  return pure && areaOf(path) !== "test" && !isTest(path);
}

export function describeFinding({ path, line, message }: Finding): string {
  return `${path}${line === undefined ? "" : `:${line}`} ${message}`;
}

function filesBelow(root: string, folder: string): string[] {
  return readdirSync(join(root, folder), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).slice(join(root, "/").length))
    .map((path) => path.split(sep).join("/"))
    .filter((path) => !path.split("/").some((segment) => IGNORED_FOLDERS.has(segment)));
}
