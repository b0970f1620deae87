import { expect, test } from "vitest";

import type { Mount } from "../../../shared/docker-api/mount.js";
import type { AnonymousVolume } from "../../../shared/docker-api/node-spec.js";
import {
  followUses,
  runningTimeMs,
  surplusCopies,
  type VolumeUse,
  withContent,
  withInherited,
} from "./anonymous-volumes.js";

/** A volume that was in use between two days of a month. */
function volume(Name: string, from = 10, to = from): AnonymousVolume {
  const times = { CreatedAt: `2027-01-${from}T00:00:00Z`, UsedAt: `2027-01-${to}T00:00:00Z` };
  return { Name, ServiceID: "db", Slot: "db.1", Target: "/data", Tasks: [], ...times };
}

function use(taskId: string, day: number, more: Partial<VolumeUse> = {}): VolumeUse {
  return { ...volume("v", day), taskId, isRunning: false, isNamed: false, ...more };
}

test("a volume names its running task however many successors have failed, and outlasts them", () => {
  const failed = [11, 12, 13, 14, 15].map((day) => use(`t${day}`, day));
  const uses = [use("serving", 10, { isRunning: true }), ...failed];
  const known = followUses([volume("v")], uses);
  expect(known).toEqual([{ ...volume("v", 10, 15), Tasks: ["serving", "t15", "t14", "t13"] }]);
  expect(followUses(known, uses)).toEqual(known);
  expect(followUses(known, [])).toEqual(known);
});

test("a volume that a service mounts by its name becomes the user's", () => {
  expect(followUses([volume("v")], [use("a", 11, { isNamed: true }), use("b", 12)])).toEqual([]);
});

test("each slot and path keeps its two latest copies, and the one that was used longest", () => {
  const unused = [
    volume("trial", 10),
    volume("data", 11, 20),
    ...[21, 22, 23].map((day) => volume(`restart ${day}`, day)),
    { ...volume("other slot"), Slot: "db.2" },
    { ...volume("other path"), Target: "/log" },
  ];
  expect(surplusCopies(unused).map(({ Name }) => Name)).toEqual(["trial", "restart 21"]);
});

test.each<[string, Mount[], string[], Mount[]]>([
  ["the image's VOLUME", [], ["/data/"], [{ Source: "v" }]],
  [
    "an anonymous mount",
    [{ Type: "volume", Target: "/data/", ReadOnly: true }],
    [],
    [{ Source: "v", ReadOnly: true }],
  ],
  [
    "no named volume",
    [{ Type: "volume", Source: "db", Target: "/data" }],
    ["/data"],
    [{ Source: "db" }],
  ],
  ["no tmpfs", [{ Type: "tmpfs", Target: "/data" }], ["/data"], [{ Type: "tmpfs" }]],
  ["no plain directory of the image", [], ["/other"], []],
])("an inherited volume replaces %s", (_what, mounts, imagePaths, expected) => {
  expect(withInherited(mounts, [volume("v")], imagePaths)).toMatchObject(expected);
});

test.each([
  ["is empty", { isEmpty: true, changedAtMs: 9 }, 60_000, true],
  ["has only the files of the image", { isEmpty: false, changedAtMs: 5 }, 60_000, true],
  ["has a task that may be about to write", { isEmpty: true, changedAtMs: 5 }, 1_000, undefined],
  ["has changed", { isEmpty: false, changedAtMs: 6 }, 0, false],
  ["cannot be read", undefined, 60_000, false],
])("whether a volume is untouched if it %s", (_what, content, ranForMs, expected) => {
  const filled = withContent(volume("v"), { isEmpty: false, changedAtMs: 5 }, "never");
  expect(withContent(filled, content, ranForMs).Untouched).toBe(expected);
});

test.each([
  ["has ended at once, as a short job does", [{ startedAtMs: 0 }], true],
  ["has just started", [{ startedAtMs: 0 }, { startedAtMs: 0, isRunning: true }], undefined],
  ["is about to start", [{ startedAtMs: 0 }, {}], undefined],
])("whether an empty volume is untouched if its task %s", (_what, states, expected) => {
  const uses = states.map((state) => use("task", 10, state));
  const content = { isEmpty: true, changedAtMs: 5 };
  expect(withContent(volume("v"), content, runningTimeMs(uses, 1_000)).Untouched).toBe(expected);
});

test("the files of a volume that was first seen in use count as written", () => {
  expect(withContent(volume("v"), { isEmpty: false, changedAtMs: 5 }, 60_000).Untouched).toBe(
    false,
  );
});
