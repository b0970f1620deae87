import { expect, test } from "vitest";

import { deadFiles, entriesWithoutFile } from "./dead-files.js";
import { treeOf } from "./source-tree.js";

const ENTRIES = ["cli/main.ts", "scripts/*.mjs"];

function deadIn(texts: Record<string, string>): string[] {
  return deadFiles(treeOf({ "cli/main.ts": "", ...texts }), ENTRIES).map(({ path }) => path);
}

test("a file imported by a program is used, whatever the kind of import", () => {
  const dead = deadIn({
    "cli/main.ts": `import "./a.js"; export { b } from "./b.js"; void import("./c.js");`,
    "cli/a.ts": `import type { D } from "./d.js"; type E = import("./e.js").E;`,
    "cli/b.ts": `new Worker(new URL("./f.js", import.meta.url));`,
    "cli/c.ts": "",
    "cli/d.ts": "",
    "cli/e.ts": "",
    "cli/f.ts": "",
  });
  expect(dead).toEqual([]);
});

test("a file that only its own test imports is unused", () => {
  const dead = deadIn({ "cli/a.ts": "", "cli/a.test.ts": `import "./a.js";` });
  expect(dead).toEqual(["cli/a.ts"]);
});

test("a file that another test imports is used, such as a test double", () => {
  const dead = deadIn({
    "shared/manual-clock.ts": "",
    "cli/a.test.ts": `import "../shared/manual-clock.js";`,
  });
  expect(dead).toEqual([]);
});

test("unused files that import each other stay unused", () => {
  const dead = deadIn({ "cli/a.ts": `import "./b.js";`, "cli/b.ts": `import "./a.js";` });
  expect(dead).toEqual(["cli/a.ts", "cli/b.ts"]);
});

test("a star matches a name, not folders", () => {
  expect(deadIn({ "scripts/a.mjs": "", "scripts/b/c.mjs": "" })).toEqual(["scripts/b/c.mjs"]);
});

test("entries without a file are reported", () => {
  expect(entriesWithoutFile(treeOf({ "cli/other.ts": "" }), ENTRIES)).toEqual(["cli/main.ts"]);
});
