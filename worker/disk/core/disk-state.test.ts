import { expect, test } from "vitest";

import { MINUTE_MS } from "../../../shared/core/time.js";
import { DEFAULT_DISK_LIMITS } from "./disk-space.js";
import { NEW_DISK, nextDiskState } from "./disk-state.js";

type Curve = (hour: number) => number;

/** @returns each change of the level, with its hour */
function changes(percentAt: Curve, hours: number, limits = DEFAULT_DISK_LIMITS): string[] {
  const found: string[] = [];
  let state = NEW_DISK;
  for (let minute = 0; minute < hours * 60; minute++) {
    const now = { atMs: minute * MINUTE_MS, used: percentAt(minute / 60), total: 100 };
    const next = nextDiskState(state, now, limits);
    if (next.level !== state.level) found.push(`${(minute / 60).toFixed(1)} ${next.level}`);
    state = next;
  }
  expect(state.samples.length).toBeLessThanOrEqual(37);
  return found;
}

test.each<[string, Curve]>([
  ["a large pull", (hour) => (hour < 8 ? 40 : 80)],
  ["a build every hour of a working day", (hour) => 40 + 4 * Math.min(10, Math.floor(hour))],
  ["a nightly dump of two and a half hours", (hour) => 50 + 12 * Math.min(2.5, hour % 24)],
  ["a log that is rotated", (hour) => 70 + 2 * (hour % 1)],
])("%s on a slowly growing disk is no shortage", (_, curve) => {
  expect(changes((hour) => curve(hour) + hour / 20, 72)).toEqual([]);
});

test.each<[string, Curve, string[]]>([
  ["a leak", (hour) => 40 + 3 * hour, ["3.2 filling", "16.7 nearly-full", "18.3 full"]],
  ["a slow leak", (hour) => 66 + hour, ["10.0 filling"]],
  ["a leak that is stopped", (hour) => 40 + 3 * Math.min(8, hour), ["3.2 filling", "8.5 fine"]],
  [
    "a leak that is deleted",
    (hour) => (hour < 8 ? 40 + 3 * hour : 40),
    ["3.2 filling", "8.0 fine"],
  ],
  ["a leak that slows down", (hour) => 60 + hour + Math.min(4, hour), ["3.2 filling"]],
  ["usage around the limit", (hour) => 89 + 2 * (Math.floor(hour) % 2), ["1.0 nearly-full"]],
])("%s is reported once", (_, curve, expected) => {
  expect(changes(curve, 20)).toEqual(expected);
});

test("a disk is not nearly full before its cleaning begins", () => {
  expect(changes(() => 92, 1, { cleanAbove: 93, fullAbove: 95 })).toEqual([]);
  expect(changes(() => 92, 1, { cleanAbove: 100, fullAbove: 95 })).toEqual(["0.0 nearly-full"]);
});
