import { expect, test } from "vitest";

import { importCycles } from "./cycles.js";
import { treeOf } from "./source-tree.js";

const FILES = {
  "manager/store/store.ts": "",
  "manager/api/types.ts": "",
  "manager/api/routes.ts": `import { s } from "../store/store.js";`,
};

test("finds folders that import each other, although no file leads back to itself", () => {
  const back = { "manager/store/view.ts": `import type { T } from "../api/types.js";` };
  expect(importCycles(treeOf({ ...FILES, ...back })).map(({ path }) => path)).toEqual([
    "manager/api/routes.ts",
    "manager/store/view.ts",
  ]);
});

test("accepts imports in one direction, and those of tests in any", () => {
  const back = { "manager/store/view.test.ts": `import type { T } from "../api/types.js";` };
  expect(importCycles(treeOf({ ...FILES, ...back }))).toEqual([]);
});
