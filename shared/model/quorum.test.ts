import { expect, test } from "vitest";

import { quorumOf } from "./quorum.js";

// The signs stand for a reachable voter (+), an unreachable one (-), a lost one (x) and a learner (l).
test.each([
  ["+", 0],
  ["++", 0],
  ["+++", 1],
  ["++-", 0],
  ["++l", 0],
  ["+-x", -1],
  ["++++-", 1],
])("the managers %s have a margin of %d", (states, margin) => {
  const members = states.split("").map(
    (state) =>
      ({
        nodeId: state,
        role: state === "l" ? "learner" : "follower",
        reachability: state === "-" ? "unreachable" : "reachable",
      }) as const,
  );
  expect(quorumOf(members, ["x"]).margin).toBe(margin);
});
