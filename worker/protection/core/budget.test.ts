import { expect, test } from "vitest";

import { MIB } from "../../../shared/core/bytes.js";
import { DAY_MS } from "../../../shared/core/time.js";
import { budgetOf, nextPromise, NO_PROMISE } from "./budget.js";

test.each([
  { total: 512, offered: 256, limit: 256 },
  { total: 1_024, offered: 588, limit: 588 },
  { total: 16_000, offered: 14_816, limit: 14_816 },
  { total: 1_024, chosen: 700, offered: 324, limit: 324 },
  { total: 1_024, chosen: 1_024, offered: 588, limit: 588 },
  { total: 16_000, promised: 15_000, offered: 15_000, limit: 15_000 },
  { total: 1_024, promised: 1_000, offered: 1_000, limit: 640 },
  { total: 1_024, promised: 2_000, offered: 1_024, limit: 640 },
])("the budget in MiB: %j", ({ chosen, limit, offered, promised = 0, total }) => {
  const host = { memoryBytes: total * MIB, swapBytes: 0, pids: 1_000 };
  const { limits, offeredBytes } = budgetOf(host, chosen && chosen * MIB, promised * MIB);
  expect([offeredBytes / MIB, limits.memoryBytes / MIB]).toEqual([offered, limit]);
});

test("a promise ends only after a whole week without need", () => {
  let promise = NO_PROMISE;
  const onDay = (day: number, placedBytes: number): number => {
    promise = nextPromise(promise, { placedBytes, usualOfferBytes: 500 }, day * DAY_MS);
    return promise.bytes;
  };
  expect(onDay(0, 500)).toBe(0);
  expect(onDay(1, 900)).toBe(900);
  expect(onDay(2, 0)).toBe(900);
  expect(onDay(8, 900)).toBe(900);
  expect(onDay(10, 400)).toBe(900);
  expect(onDay(17, 400)).toBe(0);
});
