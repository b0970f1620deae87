import { expect, test } from "vitest";

import { findDifferences } from "../../../../../../shared/differences.js";
import { createsRevision } from "./wanted-spec.js";

test("a change of only the placement gets no new commit, which would replace the tasks", () => {
  const stepTo = (TaskTemplate: object) => ({
    Do: "update" as const,
    Differences: findDifferences({ TaskTemplate: {} }, { TaskTemplate }),
  });
  const Placement = { MaxReplicas: 2 };
  expect(createsRevision(stepTo({ Placement }))).toBe(false);
  expect(createsRevision(stepTo({ Placement, ContainerSpec: { Image: "b" } }))).toBe(true);
});
