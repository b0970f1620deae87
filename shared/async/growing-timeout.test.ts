import { expect, test } from "vitest";

import { GrowingTimeout } from "./growing-timeout.js";

test.each([
  ["starts at its first value", 0, undefined, 1_000],
  ["doubles after each failure", 2, undefined, 4_000],
  ["stops at its limit", 9, undefined, 6_000],
  ["keeps a margin after a slow success", 3, 1_500, 3_000],
  ["returns to its first value after a quick success", 3, 10, 1_000],
  ["does not grow with a success", 0, 900, 1_000],
])("a timeout %s", (_what, failures, tookMs, expectedMs) => {
  const timeout = new GrowingTimeout({ firstMs: 1_000, limitMs: 6_000 });
  for (let failure = 0; failure < failures; failure++) timeout.grow();
  if (tookMs !== undefined) timeout.succeeded(tookMs);
  expect(timeout.ms).toBe(expectedMs);
});

test.each([
  [10, 1_000],
  [999, 2_000],
])("after a failure that took %i ms, a timeout of a second is %i ms", (tookMs, expectedMs) => {
  const timeout = new GrowingTimeout({ firstMs: 1_000, limitMs: 6_000 });
  timeout.failed(tookMs);
  expect(timeout.ms).toBe(expectedMs);
});
