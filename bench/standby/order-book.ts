/** Follows the orders of one application through several disruptions, and judges each disruption once. */
import {
  isAcknowledged,
  judgeOrders,
  type Order,
  ORDERS_PER_SECOND,
} from "../../deploy/demo/shop/orders.js";
import { SECOND_MS } from "../../shared/core/time.js";

export interface Verdict {
  /** The longest time without an acknowledgement. */
  readonly gapS: number;
  readonly lostRows: number;
  /** From the sending of the first lost order to the acknowledgement of the last one. */
  readonly lostS: number;
}

export class OrderBook {
  readonly #orders: readonly Order[];
  readonly #lostEarlier = new Set<string>();

  /** @param orders those that have ended, in a list that keeps growing */
  constructor(orders: readonly Order[]) {
    this.#orders = orders;
  }

  get acknowledged(): number {
    return this.#orders.filter(isAcknowledged).length;
  }

  /** Whether a second of orders in a row has been acknowledged, all of which were sent after this time. */
  isServing(sinceMs: number): boolean {
    const latest = this.#orders.slice(-ORDERS_PER_SECOND);
    const isGood = (order: Order): boolean => order.sentAtMs >= sinceMs && isAcknowledged(order);
    return latest.length === ORDERS_PER_SECOND && latest.every(isGood);
  }

  /** The first acknowledgement of an order that was sent after this time. */
  servedAtMs(sinceMs: number): number {
    const first = this.#orders.find((order) => order.sentAtMs >= sinceMs && isAcknowledged(order));
    return first?.endedAtMs ?? Infinity;
  }

  /**
   * An order of any age counts as lost, unless an earlier verdict has counted it.
   * @param period it must end before `stored` was read
   */
  judge(
    period: { readonly fromMs: number; readonly untilMs: number },
    stored: readonly string[],
  ): Verdict {
    const ended = this.#orders.filter(({ endedAtMs }) => endedAtMs < period.untilMs);
    const known = new Set([...stored, ...this.#lostEarlier]);
    const lost = ended.filter((order) => isAcknowledged(order) && !known.has(order.item));
    for (const { item } of lost) this.#lostEarlier.add(item);
    const firstMs = Math.min(...lost.map(({ sentAtMs }) => sentAtMs));
    const lastMs = Math.max(...lost.map(({ endedAtMs }) => endedAtMs));
    const ofPeriod = ended.filter(({ sentAtMs }) => sentAtMs >= period.fromMs);
    return {
      gapS: judgeOrders(ofPeriod, stored).worstGapMs / SECOND_MS,
      lostRows: lost.length,
      lostS: lost.length === 0 ? 0 : (lastMs - firstMs) / SECOND_MS,
    };
  }
}
