/**
 * Customers who know only the shop's name. They place numbered orders at a steady rate, each on a new
 * connection, and repeat none.
 *
 * Usage: `orders-main SHOP`, a `ShopAddress` as JSON. It prints an `Order` per line until its input ends.
 */
import { randomUUID } from "node:crypto";
import { request } from "node:https";
import type { LookupFunction } from "node:net";
import { createSecureContext } from "node:tls";

import { systemClock } from "../../../shared/ports/system-clock.js";
import { type Order, ORDERS_PER_SECOND, type ShopAddress } from "./orders.js";

/** A customer waits longer than the shop waits for its database. */
const LIMIT_MS = 20_000;
const shop = JSON.parse(process.argv[2] ?? "") as ShopAddress;
const { addresses, name, path = "/orders", perSecond = ORDERS_PER_SECOND, rootPem } = shop;
const series = randomUUID();
const secureContext = createSecureContext({ ca: rootPem });

let count = 0;
const ticks = setInterval(() => place(++count), 1000 / perSecond);
process.stdin.resume().on("end", () => clearInterval(ticks));

function place(number: number): void {
  const item = `${series}-${number}`;
  const sentAtMs = systemClock.wallMs();
  const signal = AbortSignal.timeout(LIMIT_MS);
  const options = { method: "POST", secureContext, agent: false, lookup: rotated(number), signal };
  let [outcome, answer] = ["", ""];
  request(`https://${name}${path}?item=${item}`, options)
    .on("response", (response) => {
      outcome = String(response.statusCode);
      response.setEncoding("utf8").on("data", (text: string) => (answer += text));
    })
    .on("error", ({ code, message }: NodeJS.ErrnoException) => (outcome ||= code ?? message))
    .on("close", () => {
      const order: Order = { item, sentAtMs, endedAtMs: systemClock.wallMs(), outcome, answer };
      console.log(JSON.stringify(order));
    })
    .end();
}

/** Answers as round-robin DNS does. Node tries the next address if one is silent (RFC 8305). */
function rotated(turn: number): LookupFunction {
  const first = turn % addresses.length;
  const records = addresses.map((address) => ({ address, family: 4 }));
  return (_name, _options, answer) =>
    setImmediate(() => answer(null, [...records.slice(first), ...records.slice(0, first)]));
}
