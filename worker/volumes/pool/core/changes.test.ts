import { expect, test } from "vitest";

import { isUnchanged } from "./changes.js";

test.each([
  ["no write has followed the snapshot", 7, "copy", "s1", true],
  ["a write has followed it", 8, "copy", "s1", false],
  ["the snapshot is of another copy", 7, "other", "s1", false],
  ["the snapshot is gone", 7, "copy", "s0", false],
])("a copy where %s", (_name, generation, parentUuid, previousId, expected) => {
  const copy = { uuid: "copy", parentUuid: "-", generation, createdGeneration: 1 };
  // A clone of a snapshot raises the snapshot's own generation.
  const snapshot = {
    key: "k",
    id: "s1",
    uuid: "s",
    parentUuid,
    generation: 20,
    createdGeneration: 7,
  };
  const content = { copies: new Map([["c1", copy]]), snapshots: [snapshot] };
  expect(isUnchanged(content, { key: "k", copyId: "c1", previousId })).toBe(expected);
});
