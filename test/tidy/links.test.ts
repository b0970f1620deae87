import { expect, test } from "vitest";

import { brokenLinks } from "./links.js";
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
