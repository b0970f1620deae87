import { expect, test } from "vitest";

import type { Order } from "../../deploy/demo/shop/orders.js";
import { OrderBook } from "./order-book.js";

/** One order each second, which takes half a second. */
function ordersWith(outcomes: readonly string[]): Order[] {
  return outcomes.map((outcome, second) => ({
    item: `item${second}`,
    sentAtMs: second * 1000,
    endedAtMs: second * 1000 + 500,
    outcome,
  }));
}

const WHOLE = { fromMs: 0, untilMs: 60_000 };

test("the loss spans the acknowledged orders that are missing, and the gap those that failed", () => {
  const book = new OrderBook(ordersWith(["201", "201", "201", "503", "503", "201"]));
  expect(book.judge(WHOLE, ["item0", "item5"])).toEqual({ gapS: 3, lostRows: 2, lostS: 1.5 });
});

test("a lost order counts once, also if it is older than the period", () => {
  const book = new OrderBook(ordersWith(["201", "201", "201"]));
  const period = { ...WHOLE, fromMs: 2000 };
  expect(book.judge(period, ["item1", "item2"]).lostRows).toBe(1);
  expect(book.judge(period, ["item1", "item2"])).toMatchObject({ lostRows: 0, lostS: 0 });
});

test("an order that ends after the period is not expected among the stored ones", () => {
  const book = new OrderBook(ordersWith(["201", "201"]));
  expect(book.judge({ fromMs: 0, untilMs: 1200 }, ["item0"]).lostRows).toBe(0);
});

test("an application serves once its latest orders are new and acknowledged", () => {
  const good = Array.from({ length: 10 }, () => "201");
  expect(new OrderBook(ordersWith(["503", ...good])).isServing(1000)).toBe(true);
  expect(new OrderBook(ordersWith(["503", ...good])).isServing(1001)).toBe(false);
  expect(new OrderBook(ordersWith([...good, "503"])).isServing(0)).toBe(false);
});
