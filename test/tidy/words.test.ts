import { describe, expect, test } from "vitest";

import { treeOf } from "./source-tree.js";
import { forbiddenWords, inventedNames, oddComments } from "./words.js";

// Assembled at run time, so that this file does not match its own patterns.
const marked = (word: string) => `// ${word.toUpperCase()}: later`;
const silenced = (how: string) => `test.${how}("a", () => {});`;

function findings(path: string, text: string): number {
  return forbiddenWords(treeOf({ [path]: text })).length;
}

test.each(["todo", "fixme", "hack"])("%s marks unfinished work", (word) => {
  expect(findings("shared/a.ts", marked(word))).toBe(1);
  expect(findings("shared/a.ts", `const ${word}List = 1;`)).toBe(0);
});

test.each(["skip", "only", "todo", "skipIf(true)"])("test.%s disables tests", (how) => {
  expect(findings("shared/a.test.ts", silenced(how))).toBe(1);
});

test("a skip with a reason inside the test is allowed", () => {
  expect(findings("shared/a.test.ts", `context.skip("no engine");`)).toBe(0);
});

test("a test does not wait with vitest's own limit", () => {
  expect(findings("shared/a.test.ts", "await vi." + "waitFor(check);")).toBe(1);
  expect(findings("shared/a.test.ts", "await waitFor(check);")).toBe(0);
});

test("a lint rule can only be disabled with a reason", () => {
  const disable = "// oxlint-" + "disable-next-line no-console";
  expect(findings("shared/a.ts", disable)).toBe(1);
  expect(findings("shared/a.ts", `${disable} -- it is a program`)).toBe(0);
});

test.each(["work", "farm", "home/someone", "Users"])(
  "a path under /%s is machine-specific",
  (top) => {
    expect(findings("README.md", `see \`/${top}/skep/a.ts\``)).toBe(1);
    expect(findings("README.md", `see docs/${top}/a.ts`)).toBe(0);
  },
);

test("packages do not depend on a private registry", () => {
  const registry = (host: string) => `    "resolved": "https://${host}/a/-/a-1.0.0.tgz",`;
  expect(findings("package-lock.json", registry("registry.npmjs.org"))).toBe(0);
  expect(findings("package-lock.json", registry("npm.example.com"))).toBe(1);
  expect(findings(".npmrc", "registry=https://npm.example.com/")).toBe(1);
  expect(findings(".npmrc", "fund=false")).toBe(0);
});

describe("the vocabulary", () => {
  test.each([
    ["export class SelfDoubt {}", 1],
    ["class A { readonly #heralds = []; }", 1],
    ['// SelfDoubt\nexport const name = "SelfDoubt";', 0],
    ["export class SelfDoubtful {}", 0],
  ])("%s: %i invented names", (text, count) => {
    expect(inventedNames(treeOf({ "cli/a.ts": text }))).toHaveLength(count);
  });

  test("odd phrases are reported above one percent of the comment lines", () => {
    const plain = "/** Returns the leader. */\n";
    const odd = "// The manager is told.\n";
    expect(oddComments(treeOf({ "cli/a.ts": plain.repeat(99) + odd }))).toEqual([]);
    expect(oddComments(treeOf({ "cli/a.ts": plain.repeat(98) + odd }))).toEqual([
      { path: "cli/a.ts", line: 99, message: '"told": use plain terms' },
    ]);
  });
});
