import { expect, test } from "vitest";

import { progressAfter, rsyncFailure } from "./rsync.js";

test.each([
  ["live", "receiver", 24, "file has vanished", undefined],
  ["live", "both", 23, "read errors: No data available (61)", undefined],
  ["live", "receiver", 23, "lsetxattr failed: Operation not supported (95)", "failed-precondition"],
  ["last", "receiver", 24, "file has vanished", "failed-precondition"],
  ["last", "both", 23, "read errors: No data available (61)", "failed-precondition"],
  ["last", "receiver", 12, "connection unexpectedly closed", "unavailable"],
  ["last", "receiver", 12, "write failed: No space left on device (28)", "failed-precondition"],
  ["last", "sender", 11, "", "unavailable"],
] as const)("a %s pass whose %s ends with %i (%s)", (pass, side, status, errors, code) => {
  expect(rsyncFailure({ errors, status }, { hostname: "host2", pass, side })?.code).toBe(code);
});

test("a host without rsync is named, with the remedy", () => {
  const result = { status: 126, errors: "sh: 1: rsync: not found\n" };
  expect(rsyncFailure(result, { hostname: "host2", pass: "live", side: "sender" })).toMatchObject({
    code: "failed-precondition",
    message:
      'host2 needs rsync to copy volumes: install its package "rsync" (sh: 1: rsync: not found)',
  });
});

test("the total of the progress grows with a volume that is being written", () => {
  const after = (...lines: string[]) => lines.reduce(progressAfter, { bytes: 0, totalBytes: 0 });
  expect(after("size 100", "   40  40%  1.00MB/s", "")).toEqual({ bytes: 40, totalBytes: 100 });
  expect(after("size 100", "  120  99%  1.00MB/s")).toEqual({ bytes: 120, totalBytes: 120 });
});
