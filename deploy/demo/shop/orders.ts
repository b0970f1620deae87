/** Places numbered orders in the shop, and compares the acknowledged ones with the stored ones. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";

import { SHOP_CUSTOMERS } from "../../lab/built-programs.js";
import type { Argv } from "../../lab/host-command.js";

export const ORDERS_PER_SECOND = 10;
/** The query for the second argument of `judgeOrders`. */
export const STORED_ITEMS = "select item from orders";

export interface ShopAddress {
  readonly name: string;
  /** The A records of the name. The record of a lost host stays among them. */
  readonly addresses: readonly string[];
  /** What `skep route ca` prints. */
  readonly rootPem: string;
  /** The default is `/orders`. */
  readonly path?: string;
  /** The default is `ORDERS_PER_SECOND`. */
  readonly perSecond?: number;
}

export interface Order {
  /** The item is unique, even among several runs. */
  readonly item: string;
  readonly sentAtMs: number;
  readonly endedAtMs: number;
  /** The status of the response, or the code of an error. */
  readonly outcome: string;
  /** The body of the response, as far as it has arrived. */
  readonly answer?: string;
}

export interface OrdersVerdict {
  readonly acknowledged: number;
  /** The number of orders that got an error. They may or may not be stored. */
  readonly failed: number;
  /** Items that were acknowledged and are not stored. */
  readonly lost: readonly string[];
  /** Items that are stored more than once. */
  readonly doubled: readonly string[];
  /** The longest time without an acknowledgement, also at the start and at the end. */
  readonly worstGapMs: number;
}

/**
 * Places orders from before `act` until it has ended.
 * @param outside wraps a command, so that it runs where it reaches the hosts
 * @param act gets the orders that have ended, a list that keeps growing
 */
export async function withOrders(
  shop: ShopAddress,
  outside: (command: Argv) => Argv,
  act: (orders: readonly Order[]) => Promise<unknown>,
): Promise<readonly Order[]> {
  const [program, ...args] = outside([process.execPath, SHOP_CUSTOMERS, JSON.stringify(shop)]);
  const child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
  const closed = once(child, "close");
  const orders: Order[] = [];
  const lines = createInterface(child.stdout);
  lines.on("line", (line) => orders.push(JSON.parse(line) as Order));
  try {
    await Promise.race([once(lines, "line"), closed]);
    if (orders.length > 0) await act(orders);
  } finally {
    child.stdin.end();
    await closed;
  }
  if (child.exitCode !== 0)
    throw new Error(`the customers ended with ${String(child.exitCode ?? child.signalCode)}`);
  return orders;
}

export function isAcknowledged({ outcome }: Order): boolean {
  return outcome === "201";
}

export function judgeOrders(orders: readonly Order[], stored: readonly string[]): OrdersVerdict {
  const rows = new Map<string, number>();
  for (const item of stored) rows.set(item, (rows.get(item) ?? 0) + 1);
  const acknowledged = orders.filter(isAcknowledged);
  return {
    acknowledged: acknowledged.length,
    failed: orders.length - acknowledged.length,
    lost: acknowledged.map(({ item }) => item).filter((item) => !rows.has(item)),
    doubled: orders.map(({ item }) => item).filter((item) => (rows.get(item) ?? 0) > 1),
    worstGapMs: worstGapMs(orders),
  };
}

function worstGapMs(orders: readonly Order[]): number {
  const sent = orders.map(({ sentAtMs }) => sentAtMs);
  const acknowledged = orders.filter(isAcknowledged).map(({ endedAtMs }) => endedAtMs);
  const end = Math.max(...sent, ...acknowledged);
  const times = [Math.min(...sent), ...acknowledged, end].sort((a, b) => a - b);
  return Math.max(...times.map((atMs, index) => atMs - (times[index - 1] ?? atMs)));
}
