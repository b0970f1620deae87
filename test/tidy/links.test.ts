import { expect, test } from "vitest";

import { brokenLinks, missingPaths } from "./links.js";
import { treeOf } from "./source-tree.js";

test.each([
  ["docs/a.md#run-skepd", 0],
  ["https://example.org/b.md", 0],
  ["docs/a.md#stop", 1],
  ["docs/b.md", 1],
  ["#run-skepd", 1],
])("a link to %s has %i findings", (target, count) => {
  const tree = treeOf({ "README.md": `See [this](${target}).`, "docs/a.md": "## Run `skepd`" });
  expect(brokenLinks(tree)).toHaveLength(count);
});

test.each([
  ["manager/store/store.ts", 0],
  ["manager/api/store.ts", 1],
])("the path %s has %i findings", (path, count) => {
  const tree = treeOf({ "README.md": `See \`${path}\`.`, "manager/store/store.ts": "" });
  expect(missingPaths(tree)).toHaveLength(count);
});
