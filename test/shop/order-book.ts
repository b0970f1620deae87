/** Sends orders to the shop during changes, and expects that every acknowledged order so far is stored once. */
import { expect } from "vitest";

import { isWhole, type LabShop } from "../../deploy/demo/shop/lab-shop.js";
import { isAcknowledged, judgeOrders, type Order } from "../../deploy/demo/shop/orders.js";

export class OrderBook {
  readonly #shop: LabShop;
  readonly #orders: Order[] = [];

  constructor(shop: LabShop) {
    this.#shop = shop;
  }

  /** @returns the outcomes of the orders that have failed */
  async during(change: () => Promise<unknown>): Promise<string[]> {
    const shop = this.#shop;
    const orders = await shop.withOrders(async (ended) => {
      await change();
      await shop.waitUntil("all tasks of the shop", isWhole);
      const changedMs = Date.now();
      const isLater = (order: Order) => order.sentAtMs > changedMs && isAcknowledged(order);
      await shop.waitUntil("another order", () => ended.some(isLater));
    });
    await this.expectKept(orders);
    return orders.filter((order) => !isAcknowledged(order)).map(({ outcome }) => outcome);
  }

  async expectKept(orders: readonly Order[]): Promise<void> {
    this.#orders.push(...orders);
    const stored = await this.#shop.storedItems();
    expect(judgeOrders(this.#orders, stored)).toMatchObject({ lost: [], doubled: [] });
  }
}
