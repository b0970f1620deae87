import { expect, test } from "vitest";

import { isClean, isFull, needsCleaning, usageOf, usedPercent } from "./disk-space.js";

const LIMITS = { cleanAbove: 85, fullAbove: 95 };

test.each([
  ["blocks reserved for root count neither as used nor as available", {}, 80],
  ["inodes count if they are scarcer than space", { files: 10, ffree: 1 }, 90],
  ["a file system without figures is empty", { blocks: 0, bfree: 0, bavail: 0 }, 0],
])("%s", (_, given, percent) => {
  const counts = { bsize: 512, blocks: 100, bfree: 24, bavail: 19, files: 0, ffree: 0, ...given };
  expect(usedPercent(usageOf("/", counts))).toBe(percent);
});

test("cleaning goes on for a while below the limit at which it begins", () => {
  expect([84.9, 85].map((percent) => needsCleaning(percent, LIMITS))).toEqual([false, true]);
  expect([80, 79.9].map((percent) => isClean(percent, LIMITS))).toEqual([false, true]);
  expect(needsCleaning(100, { ...LIMITS, cleanAbove: 100 })).toBe(false);
});

test("a full disk has to get some space before it counts as usable again", () => {
  expect(isFull(94, LIMITS, "not full")).toBe(false);
  expect(isFull(95, LIMITS, "not full")).toBe(true);
  expect(isFull(94, LIMITS, "full")).toBe(true);
  expect(isFull(92.9, LIMITS, "full")).toBe(false);
  expect(isFull(100, { ...LIMITS, fullAbove: 100 }, "not full")).toBe(false);
});
