import { expect, test } from "vitest";

import { engineOptions, escapeName, pooledPlace } from "../../../engine/core/pooled-options.js";
import { parseContent, parseMarks } from "./layout.js";

test.each([
  ["shop_data@db.1", "shop_data@db.1"],
  ["..", "%2E."],
  ["-rf", "%2Drf"],
  ["a/b c\n*,", "a%2Fb%20c%0A%2A%2C"],
  ["%2E", "%252E"],
])("%j is the part %s of a path", (text, escaped) => {
  expect(escapeName(text)).toBe(escaped);
});

test("an empty name is refused, because its path would be the directory of all copies", () => {
  expect(() => escapeName("")).toThrow("cannot be empty");
});

test("the options of a pooled copy name its place, and those of a user's disk do not", () => {
  const place = { poolUuid: "u1", copyId: "a,ro" };
  expect(pooledPlace(engineOptions(place))).toEqual(place);
  expect(pooledPlace({ ...engineOptions(place), device: "/dev/sdb" })).toBeUndefined();
  expect(pooledPlace(null)).toBeUndefined();
});

test("a list has the copies and the whole snapshots, the oldest first", () => {
  const line = (id: number, path: string): string =>
    `ID ${id} gen 9 cgen 7 top level 5 parent_uuid -      uuid u${id} path ${path}`;
  const { copies, snapshots } = parseContent([
    line(1000, "snapshots/a@db.1/new/data"),
    line(999, "snapshots/a@db.1/old/data"),
    line(256, "copies/c1"),
    line(257, "incoming/pipes-1/data"),
    line(258, "copies/%zz"),
  ]);
  expect([...copies]).toEqual([
    ["c1", { uuid: "u256", parentUuid: "-", generation: 9, createdGeneration: 7 }],
  ]);
  expect(snapshots.map(({ id, key }) => `${key} ${id}`)).toEqual(["a@db.1 old", "a@db.1 new"]);
});

test("marks are names and unfinished copies", () => {
  expect(parseMarks(["names/c1 data", "unfinished/c2"])).toEqual({
    names: new Map([["c1", "data"]]),
    unfinished: new Set(["c2"]),
  });
});
