import { expect, test } from "vitest";

import { type RoutedEndpoint, versionSplit, visitedTasks } from "./version-split.js";

/** `3=1` is a task of revision 3 with the containers of revision 1. With `?`, it does not serve. */
function tasksOf(words: string): RoutedEndpoint[] {
  return words.split(" ").map((word) => {
    const [revision, firstRevision] = word.replace("?", "").split("=").map(Number);
    const state = word.endsWith("?") ? "silent" : "serving";
    return { state, routed: { revision, firstRevision } } as RoutedEndpoint;
  });
}

test.each([
  ["an update", "1 1 2", { former: 1, next: 2, initial: 1 }],
  ["its last quarter", "1 2 2 2", { former: 1, next: 2, initial: 1 }],
  ["the rollback of an unfinished update", "1 2 2 3=1?", { former: 2, next: 1, initial: 1 }],
  ["the rollback of a finished update", "2 2 3=1", { former: 2, next: 1, initial: 2 }],
  ["a late rollback", "1 2 2 2 2 3=1?", { former: 2, next: 1, initial: 2 }],
  ["an update after a paused one", "1 1 2 3", { former: 1, next: 3, initial: 1 }],
])("visitors are kept apart in %s", (_, tasks, expected) => {
  const { former, initial, next } = versionSplit(tasksOf(tasks))!;
  expect({ former: former.id, next: next.id, initial: initial.id }).toEqual(expected);
});

test.each([
  ["before a new task serves", "1 1 2?", [1, 1]],
  ["after a rollback", "1 3=1 2?", [1, 3]],
  ["when the former version is too small", "1 2 2 2 2", [2, 2, 2, 2]],
])("all visitors get the same tasks %s", (_, words, revisions) => {
  const tasks = tasksOf(words);
  expect(versionSplit(tasks)).toBeUndefined();
  expect(visitedTasks(tasks).map(({ routed }) => routed.revision)).toEqual(revisions);
});
