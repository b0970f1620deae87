import { expect, test } from "vitest";

import { judgeOrders, type Order } from "./orders.js";

/** One each second, answered after 10 ms. */
const ordersWith = (outcomes: string): Order[] =>
  outcomes.split(" ").map((outcome, at) => ({
    item: `item${at}`,
    sentAtMs: at * 1000,
    endedAtMs: at * 1000 + 10,
    outcome,
  }));

test("only an acknowledged order can be lost, and any can be doubled", () => {
  const stored = ["item0", "item3", "item3", "honey", "honey"];
  expect(judgeOrders(ordersWith("201 201 502 ECONNRESET"), stored)).toMatchObject({
    acknowledged: 2,
    failed: 2,
    lost: ["item1"],
    doubled: ["item3"],
  });
});

test.each([
  ["201 502 502 201 201", 3000],
  ["502 502 201 201", 2010],
  ["201 201 502 502 502", 2990],
  ["502 502 502", 2000],
])("the worst gap of %s is %i ms", (outcomes, gapMs) => {
  expect(judgeOrders(ordersWith(outcomes), []).worstGapMs).toBe(gapMs);
});
