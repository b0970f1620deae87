import { expect, test } from "vitest";

import { DAY_MS, HOUR_MS, MINUTE_MS } from "../../../../../shared/core/time.js";
import { sampleRecord } from "../../../../../test/store/samples.js";
import { renewalMs } from "./lifetime.js";
import { askAtMs, nextRenewalInfo, parseWindow } from "./renewal-info.js";

function certificate(startDay: number, endDay: number, key = "n") {
  const window = { startMs: startDay * DAY_MS, endMs: endDay * DAY_MS };
  const renewal = { window, askAtMs: 5 * DAY_MS };
  return sampleRecord("acme-certificate", key, {
    directory: "d",
    notAfterMs: 90 * DAY_MS,
    renewal,
  });
}

test("names are spread over the window", () => {
  const days = Array.from(
    { length: 50 },
    (_, n) => renewalMs(certificate(10, 13, `n${n}`)) / DAY_MS,
  );
  expect(new Set(days.map(Math.floor))).toEqual(new Set([10, 11, 12]));
});

test("a wrong window causes no loop of orders, and no expiry", () => {
  expect(renewalMs(certificate(-2, -1))).toBe(HOUR_MS);
  expect(renewalMs(certificate(100, 101))).toBe(72 * DAY_MS);
});

test.each([
  [{}, 6 * HOUR_MS],
  [{ problem: "down" }, HOUR_MS],
  [{ problem: "down", retryAfterMs: 2 * HOUR_MS }, 2 * HOUR_MS],
  [{ retryAfterMs: 0 }, MINUTE_MS],
  [{ retryAfterMs: 9 * DAY_MS }, DAY_MS],
])("the answer %j keeps the window, and is good for %d ms", (answer, delayMs) => {
  const { renewal } = certificate(1, 2).facts;
  expect(nextRenewalInfo(renewal, answer, 7)).toEqual({ ...renewal, askAtMs: 7 + delayMs });
});

test("the stored time counts, unless the clock was wrong or the renewal is due", () => {
  const times = [4, 0, 11].map((day) => askAtMs(certificate(10, 11), day * DAY_MS));
  expect(times).toEqual([5 * DAY_MS, 0, Infinity]);
});

test.each([
  null,
  "<html>",
  { suggestedWindow: null },
  { suggestedWindow: { start: 1, end: 2 } },
  { suggestedWindow: { start: "soon", end: "2026-01-01T00:00:00Z" } },
  { suggestedWindow: { start: "2026-01-01T00:00:00Z", end: "2026-01-01T00:00:00Z" } },
])("%j has no window", (body) => {
  expect(parseWindow(body)).toBeUndefined();
});
