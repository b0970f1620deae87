import { expect, test } from "vitest";

import type { BackupStatus } from "../docker-api/backups.js";
import { describeRestoredCopy, describeSpans } from "./archive-text.js";

const day = (atMs: number): string => new Date(atMs).toISOString().slice(0, 10);

function spanSentences(Spans: NonNullable<BackupStatus["Archive"]>["Spans"]): string[] {
  return describeSpans({ Name: "rows", Archive: { Address: "s3:archive", Spans } }, day);
}

test("each span of an archive has a sentence, and an open span promises only what is archived", () => {
  const closed = { From: "2026-03-01T10:00:00Z", To: "2026-03-02T10:00:00Z" };
  const open = { From: "2026-03-03T10:00:00Z" };
  expect(spanSentences([closed, { ...open, Reached: "2026-03-04T10:00:00Z" }, open])).toEqual([
    "rows can be restored to any time from 2026-03-01 to 2026-03-02.",
    "rows can be restored to any time from 2026-03-03 to 2026-03-04. Later times follow as they are archived.",
    "rows can be restored to any time from 2026-03-03 to its last archived commit.",
  ]);
});

test("a closed span promises only the time up to which it is known to have all commits", () => {
  const span = { From: "2026-03-01T10:00:00Z", Reached: "2026-03-02T10:00:00Z" };
  expect(spanSentences([{ ...span, To: "2026-03-03T10:00:00Z" }])).toEqual([
    "rows can be restored to any time from 2026-03-01 to 2026-03-02. It may reach up to 2026-03-03, which only a restore can tell.",
  ]);
});

test("an archive without spans lacks its full backup", () => {
  expect(spanSentences([])).toEqual(["The archive of rows has no full backup yet."]);
});

test("a volume without an archive has no sentence", () => {
  expect(describeSpans({ Name: "rows" }, day)).toEqual([]);
});

test.each([
  [true, "The restored copy db-restored has the archive."],
  [false, "The restored copy db-restored has stopped."],
])("a restored copy names its source only while it runs: %s", (IsRunning, sentence) => {
  const copy = { ServiceName: "db-restored", Source: "the archive", IsRunning };
  expect(describeRestoredCopy(copy, copy.ServiceName).join("")).toBe(sentence);
});
