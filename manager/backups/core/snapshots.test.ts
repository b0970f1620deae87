import { expect, test } from "vitest";

import { parseExpired, parseSnapshots, snapshotTags } from "./snapshots.js";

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

test("the expired snapshots are those that any group removes", () => {
  const groups = [
    { keep: [{ id: idOf("a") }], remove: null },
    { keep: [{ id: idOf("b") }], remove: [{ id: idOf("c") }] },
  ];
  expect(parseExpired(JSON.stringify(groups))).toEqual([idOf("c")]);
  expect(parseExpired("")).toEqual([]);
});
