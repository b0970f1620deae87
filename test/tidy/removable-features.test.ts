import { expect, test } from "vitest";

import { importsOfRemovableFeatures } from "./removable-features.js";
import { treeOf } from "./source-tree.js";

const TARGETS = {
  "shared/features/autoscaling/api.ts": "",
  "manager/features/volumes/schedules/due.ts": "",
};

test.each([
  ["shared/features/features.ts", "./autoscaling/api.js", 0],
  ["shared/model/service.ts", "../features/autoscaling/api.js", 1],
  ["worker/autoscaling/load.ts", "../../shared/features/autoscaling/api.js", 0],
  ["test/sim/autoscaling/site.ts", "../../../shared/features/autoscaling/api.js", 0],
  ["test/sim/month/site.ts", "../../../shared/features/autoscaling/api.js", 1],
  ["cli/commands/service/run.ts", "../../../shared/features/autoscaling/api.js", 1],
  ["manager/features/drill/judge.ts", "../volumes/schedules/due.js", 0],
])("%s imports %s: %d findings", (path, specifier, count) => {
  const tree = treeOf({ ...TARGETS, [path]: `import type { A } from "${specifier}";` });
  expect(importsOfRemovableFeatures(tree)).toHaveLength(count);
});
