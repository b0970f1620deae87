import { expect, test } from "vitest";

import { goDuration } from "./time.js";

test.each([
  [0, "0s"],
  [5, "5ns"],
  [1500, "1.5µs"],
  [5e8, "500ms"],
  [1e9, "1s"],
  [1.5e9, "1.5s"],
  [9e10, "1m30s"],
  [3600e9, "1h0m0s"],
  [7776e12, "2160h0m0s"],
  [61_100_000_001, "1m1.100000001s"],
  [-1e9, "-1s"],
])("%d ns are %s", (durationNs, text) => {
  expect(goDuration(durationNs)).toBe(text);
});
