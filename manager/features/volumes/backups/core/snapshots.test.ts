import { describe, expect, test } from "vitest";

import { completionMarksOf, parseExpired, parseSnapshots, snapshotTags } from "./snapshots.js";

const idOf = (digit: string): string => digit.repeat(64);

test("Skep's snapshots are listed with their lineages, newest first", () => {
  const tags = snapshotTags({ lineage: "new", isByOperator: true });
  const listed = [
    { id: idOf("a"), time: "2026-01-01T02:00:00.9+01:00", paths: ["/volume"], tags: ["skep"] },
    { id: idOf("b"), time: "2026-01-02T01:00:00Z", paths: ["/dump"], tags },
    { id: idOf("c"), time: "2026-01-03T01:00:00Z", paths: ["/home"] },
  ].map((one) => ({ ...one, hostname: "data" }));
  expect(parseSnapshots(JSON.stringify([...listed, null])).get("data")).toEqual([
    { id: idOf("b"), atMs: Date.UTC(2026, 0, 2, 1), content: "dump", bytes: 0, lineage: "new" },
    { id: idOf("a"), atMs: Date.UTC(2026, 0, 1, 1) + 900, content: "files", bytes: 0 },
  ]);
});

test("a mark is incomplete, and so is the snapshot that it names", () => {
  const listed = [
    { id: idOf("a"), paths: ["/volume"] },
    { id: idOf("b"), paths: ["/volume"] },
    { id: idOf("c"), paths: ["/incomplete-bbbbbbbb"] },
    { id: idOf("d"), paths: ["/incomplete-"] },
  ].map((one) => ({ ...one, hostname: "data", time: "2026-01-01T00:00:00Z" }));
  const snapshots = parseSnapshots(JSON.stringify(listed)).get("data")!;
  expect(snapshots.map(({ isIncomplete }) => isIncomplete)).toEqual([undefined, true, true]);
});

describe("a snapshot that needs a completion mark", () => {
  const snapshot = (digit: string, more = {}) => ({
    id: idOf(digit),
    hostname: "data",
    paths: ["/volume"],
    time: `2026-01-0${digit}T00:00:00Z`,
    excludes: ["/needs-completion-mark"],
    ...more,
  });
  const mark = (digit: string) => ({
    id: idOf("f"),
    hostname: "@complete",
    paths: [`/complete-${digit.repeat(8)}`],
    time: "2026-02-01T00:00:00Z",
  });
  const parse = (...listed: object[]): string[] =>
    [...parseSnapshots(JSON.stringify(listed)).values()]
      .flat()
      .map(({ id, isIncomplete }) => `${id[0]}${isIncomplete ? " incomplete" : ""}`);

  test("counts only with it, unlike the snapshot of an earlier release", () => {
    const earlier = snapshot("1", { excludes: undefined });
    expect(parse(earlier, snapshot("2"), mark("2"), snapshot("3"))).toEqual(["2", "1"]);
  });

  test("counts in a copy of the repository, where it has another id", () => {
    expect(parse(snapshot("1", { original: idOf("9") }), mark("9"))).toEqual(["1"]);
  });

  test("takes only its own mark along when it is removed", () => {
    const json = JSON.stringify([snapshot("1"), snapshot("2"), mark("2")]);
    expect(completionMarksOf(json, ["1111"])).toEqual([]);
    expect(completionMarksOf(json, ["2222"])).toEqual([idOf("f")]);
  });

  test("is to be removed once its lineage has a newer good one", () => {
    const other = snapshot("1", { tags: ["lineage=other"] });
    expect(parse(other, snapshot("2"), snapshot("3"), mark("3"))).toEqual(["3", "2 incomplete"]);
  });
});

test("no snapshot expires in favour of one that is not known to be good", () => {
  const groups = [{ keep: [{ id: idOf("a") }], remove: [{ id: idOf("b") }] }];
  expect(parseExpired(JSON.stringify(groups), new Set([idOf("b")]))).toEqual([]);
});

test("the expired snapshots are those that any group removes", () => {
  const groups = [
    { keep: [{ id: idOf("a") }], remove: null },
    { keep: [{ id: idOf("b") }], remove: [{ id: idOf("c") }] },
  ];
  const good = new Set(["a", "b", "c"].map(idOf));
  expect(parseExpired(JSON.stringify(groups), good)).toEqual([idOf("c")]);
  expect(parseExpired("", good)).toEqual([]);
});
