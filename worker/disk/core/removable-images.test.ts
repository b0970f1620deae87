import { expect, test } from "vitest";

import { DAY_MS } from "../../../shared/core/time.js";
import { removableImages } from "./removable-images.js";

const pulled = new Map([
  ["old:1", 1],
  ["old@sha256:a", 1],
  ["rebuilt:1", 0],
  ["running@sha256:c", 0],
  ["tagged@sha256:d", 0],
  ["skep.internal/new:1", 9],
  ["moved@sha256:b", 5],
  ["running:1", 0],
  ["tagged:1", 0],
]);
const INPUT = {
  pulled,
  built: new Map<never, never>(),
  inUse: new Set<string>(),
  scope: "all",
  nowMs: 0,
} as const;

test("removes what was pulled for tasks and has no container, the oldest first", () => {
  const images = [
    { Id: "1", RepoTags: ["skep.internal/new:1"], RepoDigests: null },
    { Id: "2", RepoTags: ["old:1"], RepoDigests: ["old@sha256:a"] },
    { Id: "3", RepoTags: ["<none>:<none>"], RepoDigests: ["moved@sha256:b"] },
    { Id: "4", RepoTags: ["running:1"], RepoDigests: ["running@sha256:c"] },
    { Id: "5", RepoTags: ["built-here:1"] },
    { Id: "6", RepoTags: ["tagged:1", "my-copy:1"], RepoDigests: ["tagged@sha256:d"] },
    { Id: "7", RepoTags: ["<none>:<none>"], RepoDigests: ["<none>@<none>"] },
    { Id: "8", RepoTags: ["rebuilt:1"] },
  ];
  const removable = removableImages(images, { ...INPUT, inUse: new Set(["4"]) });
  expect(removable.map(({ Id }) => Id)).toEqual(["2", "3", "1"]);
});

test("while there is space, the ten most recently used of the unused images stay", () => {
  const names = Array.from({ length: 13 }, (_, at) => `app@${at}`);
  const images = names.map((name) => ({ Id: name, RepoDigests: [name] })).reverse();
  const removable = removableImages(images, {
    ...INPUT,
    pulled: new Map(names.map((name, at) => [name, at])),
    inUse: new Set(["app@12"]),
    scope: "surplus",
  });
  expect(removable.map(({ Id }) => Id)).toEqual(["app@0", "app@1"]);
});

test.each([
  ["surplus", 29, ["old", "old-step"]],
  ["surplus", 30, ["old", "old-step", "new", "shared"]],
  ["all", 0, ["old", "old-step"]],
  ["all", 1, ["old", "old-step", "new", "shared"]],
] as const)("removing %s of the builds after %i days removes %j", (scope, days, expected) => {
  const replaced = { tags: [], builds: {} };
  const latest = { tags: ["web:latest"], builds: { web: 1 } };
  const built = new Map(
    Object.entries({
      shared: latest,
      new: latest,
      "old-step": replaced,
      old: replaced,
      renamed: replaced,
      extended: replaced,
    }),
  );
  const images = [
    { Id: "users-step" },
    { Id: "shared", ParentId: "users-step" },
    { Id: "new", ParentId: "shared", RepoTags: ["web:latest"] },
    { Id: "old-step", ParentId: "shared" },
    { Id: "old", ParentId: "old-step" },
    { Id: "renamed", RepoTags: ["mine:1"] },
    { Id: "extended" },
    { Id: "users-child", ParentId: "extended" },
  ];
  const removable = removableImages(images, { ...INPUT, built, scope, nowMs: 1 + days * DAY_MS });
  expect(removable.map(({ Id }) => Id)).toEqual(expected);
});
