import { expect, test } from "vitest";

import { featuresInCore } from "./features.js";
import { treeOf } from "./source-tree.js";

const TARGETS = { "manager/features/feature.ts": "", "manager/features/drill/feature.ts": "" };

test.each([
  ["manager/manager.ts", "./features/feature.js", 0],
  ["manager/manager.ts", "./features/drill/feature.js", 1],
  ["manager/api/server.ts", "../features/feature.js", 1],
  ["manager/api/server.ts", "../features/drill/feature.js", 1],
  ["manager/api/server.test.ts", "../features/feature.js", 0],
  ["manager/features/stacks/feature.ts", "../drill/feature.js", 0],
])("%s imports %s: %d findings", (path, specifier, count) => {
  const tree = treeOf({ ...TARGETS, [path]: `import type { A } from "${specifier}";` });
  expect(featuresInCore(tree)).toHaveLength(count);
});
