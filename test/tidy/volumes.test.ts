import { expect, test } from "vitest";

import { treeOf } from "./source-tree.js";
import { volumeInternals } from "./volumes.js";

const TARGETS = {
  "manager/scheduling/volumes/core/volume-node.ts": "",
  "manager/scheduling/volumes/core/model/mounts.ts": "",
};

test.each([
  ["manager/scheduling/scheduler.ts", "./volumes/core/volume-node.js", 0],
  ["manager/scheduling/scheduler.ts", "./volumes/core/model/mounts.js", 1],
  ["manager/scheduling/scheduler.test.ts", "./volumes/core/model/mounts.js", 0],
  ["manager/orchestration/task-loops.ts", "../scheduling/volumes/core/model/mounts.js", 1],
  ["manager/scheduling/volumes/core/volume-stops.ts", "./model/mounts.js", 0],
  ["manager/features/volumes/feature.ts", "../../scheduling/volumes/core/model/mounts.js", 0],
])("%s imports %s: %d findings", (path, specifier, count) => {
  const tree = treeOf({ ...TARGETS, [path]: `import type { A } from "${specifier}";` });
  expect(volumeInternals(tree)).toHaveLength(count);
});
