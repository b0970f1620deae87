import { expect, test } from "vitest";

import { earlyReturns } from "./early-returns.js";
import { treeOf } from "./source-tree.js";

test.each([
  ['test("a", () => { if (!isRoot) return; });', 1],
  ['test.each([1])("a", async () => { if (!isRoot) { return; } });', 1],
  ['test("a", () => { for (const one of all) if (one) return; expect.unreachable(); });', 0],
  ['test("a", (context) => { if (!isRoot) return context.skip("needs root"); });', 0],
  ['test("a", () => { watch(() => { if (isDone) return; }); });', 0],
  ["afterAll(() => { if (!isRoot) return; });", 0],
])("%s: %i findings", (text, findings) => {
  expect(earlyReturns(treeOf({ "shared/a.test.ts": text }))).toHaveLength(findings);
});
