import { expect, test } from "vitest";

import { outcomeOf } from "./delivery.js";

test.each([
  [204, undefined, "delivered", undefined],
  [308, "5", "refused", undefined],
  [404, undefined, "refused", undefined],
  [408, undefined, "unavailable", 0],
  [429, "1.5", "unavailable", 1_500],
  [503, "Thu, 01 Jan 2026 00:01:00 GMT", "unavailable", 60_000],
  [503, "Wed, 31 Dec 2025 00:00:00 GMT", "unavailable", 0],
  [503, "9".repeat(400), "unavailable", 900_000],
  [503, "soon", "unavailable", 0],
])("status %i, case %#", (status, retryAfter, kind, retryAfterMs) => {
  const outcome = outcomeOf(status, retryAfter, Date.UTC(2026, 0, 1));
  expect([outcome.kind, outcome.retryAfterMs]).toEqual([kind, retryAfterMs]);
});
