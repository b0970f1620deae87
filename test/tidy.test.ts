// Checks the repository against the project's own rules, which oxlint cannot express.
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

import { expect, test } from "vitest";

import { importCycles } from "./tidy/cycles.js";
import { deadFiles, entriesWithoutFile } from "./tidy/dead-files.js";
import { earlyReturns } from "./tidy/early-returns.js";
import { featuresInCore } from "./tidy/features.js";
import { earlyImports } from "./tidy/late-code.js";
import { wrongImports } from "./tidy/layers.js";
import { brokenLinks, missingPaths } from "./tidy/links.js";
import { globalClockAndRandom } from "./tidy/purity.js";
import { importsOfRemovableFeatures } from "./tidy/removable-features.js";
import { filesTooLong, filesWithoutHeader, vagueFileNames } from "./tidy/shape.js";
import { describeFinding, type Finding, readTree, type Tree } from "./tidy/source-tree.js";
import { volumeInternals } from "./tidy/volumes.js";
import { forbiddenWords, inventedNames, oddComments } from "./tidy/words.js";

const ROOT = fileURLToPath(new URL("..", import.meta.url));

const tree = readTree(ROOT);

const RULES: readonly (readonly [name: string, rule: (tree: Tree) => readonly Finding[]])[] = [
  ["files are short", filesTooLong],
  ["files start with a comment on their purpose", filesWithoutHeader],
  ["file names are specific", vagueFileNames],
  ["imports respect the layers", wrongImports],
  ["the core of a manager imports no feature", featuresInCore],
  ["orchestration and scheduling use volumes through their interface", volumeInternals],
  ["only lists import a removable feature", importsOfRemovableFeatures],
  ["no imports run in a circle", importCycles],
  ["skepd loads the code of a node, and of a manager, when it needs it", earlyImports],
  ["core/ uses no clock and no randomness", globalClockAndRandom],
  ["no unfinished work, disabled tests or machine-specific paths", forbiddenWords],
  ["no test returns early", earlyReturns],
  ["links in the manual lead somewhere", brokenLinks],
  ["the sources that the manual names exist", missingPaths],
  ["names are standard terms", inventedNames],
  ["comments use plain terms", oddComments],
  ["every file is used", (all) => deadFiles(all, entryPoints())],
];

test.each(RULES)("%s", (_name, rule) => {
  expect(rule(tree).map(describeFinding)).toEqual([]);
});

test("the source tree is read", () => {
  expect(tree.get("test/tidy.test.ts")?.imports.map(({ target }) => target)).toContain(
    "test/tidy/layers.ts",
  );
});

test("every entry point exists", () => {
  expect(entriesWithoutFile(tree, entryPoints())).toEqual([]);
});

/** Shares knip's list. Configuration files at the root are read by their tools. */
function entryPoints(): string[] {
  const knip = JSON.parse(readFileSync(`${ROOT}/knip.json`, "utf8")) as { entry: string[] };
  return [...knip.entry, "*.config.ts"];
}
