import { expect, test } from "vitest";

import { earlyImports } from "./late-code.js";
import { describeFinding, treeOf } from "./source-tree.js";

function earlyIn(api: string): string[] {
  const tree = treeOf({
    "node/main.ts": `import "./api.js";`,
    "node/api.ts": api,
    "node/rpc.ts": `import "grpc";`,
  });
  return earlyImports(tree, { "node/main.ts": ["grpc"] }).map(describeFinding);
}

test("an early import is reported with the files that lead to it", () => {
  expect(earlyIn(`import { call } from "./rpc.js";`)).toEqual([
    "node/rpc.ts:1 loads grpc too early: node/main.ts → node/api.ts → node/rpc.ts",
  ]);
});

test.each([`import type { Call } from "./rpc.js";`, `await import("./rpc.js");`])(
  "%s loads nothing at the start",
  (api) => expect(earlyIn(api)).toEqual([]),
);

test("a bare name stands for the files of that name in all directories", () => {
  const tree = treeOf({ "node/main.ts": `import "./a/part.js";`, "node/a/part.ts": "" });
  expect(earlyImports(tree, { "node/main.ts": ["part.ts"] }).map(describeFinding)).toEqual([
    "node/main.ts:1 loads ./a/part.js too early: node/main.ts",
  ]);
});
