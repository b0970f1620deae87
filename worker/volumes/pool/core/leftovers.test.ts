import { expect, test } from "vitest";

import { findLeftovers } from "./leftovers.js";

const copyId = "abcdefgh123";

test.each([
  ["with a volume stays", "volume", []],
  ["without a volume is kept", "", [{ kind: "keep", copyId, name: "data.kept-abcdefgh" }]],
  ["that has just been found unfinished waits for its order", "marked", []],
  ["that stays unfinished is deleted", "marked before", [{ kind: "delete", copyId }]],
  ["that has its volume is finished", "volume marked before", [{ kind: "unmark", copyId }]],
  ["that is finished by now is not deleted", "before", [{ kind: "keep", copyId }]],
])("a subvolume %s", (_name, facts, expected) => {
  const setIf = (fact: string): Set<string> => new Set(facts.includes(fact) ? [copyId] : []);
  const leftovers = findLeftovers({
    subvolumes: [copyId],
    volumes: setIf("volume"),
    marks: { names: new Map([[copyId, "data.scratch-abcdefgh"]]), unfinished: setIf("marked") },
    unfinishedBefore: setIf("before"),
  });
  expect(leftovers).toMatchObject(expected);
});
