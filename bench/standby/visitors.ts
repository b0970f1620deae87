/** Visitors who place steady orders in all applications of the stack `standby`. */
import { withOrders } from "../../deploy/demo/shop/orders.js";
import type { Argv } from "../../deploy/lab/host-command.js";
import { SWITCH } from "../../deploy/lab/layout.js";
import { assert } from "../../shared/errors/assert.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { OrderBook, type Verdict } from "./order-book.js";
import { type Application, APPLICATIONS, type Site } from "./site.js";

export interface Outcome extends Verdict {
  readonly application: Application;
  /** What the application's own check has found. */
  readonly faults: readonly string[];
}

export class Visitors {
  readonly #site: Site;
  readonly #books = new Map<Application, OrderBook>();

  /** The visitors are there until `act` has ended. */
  static async during(site: Site, act: (visitors: Visitors) => Promise<void>): Promise<Visitors> {
    const visitors = new Visitors(site);
    const addresses = site.lab.hosts.map(({ address }) => address);
    const rootPem = await site.skep("route", "ca");
    const outside = (command: Argv): Argv => site.lab.commandFor(SWITCH, command);
    const start = ([application, ...others]: readonly Application[]): Promise<unknown> => {
      if (application === undefined) return act(visitors);
      const shop = { name: `${application}.standby.test`, addresses, rootPem };
      return withOrders(shop, outside, (orders) => {
        visitors.#books.set(application, new OrderBook(orders));
        return start(others);
      });
    };
    await start(APPLICATIONS);
    assert(visitors.#books.size === APPLICATIONS.length, "each application has had visitors");
    return visitors;
  }

  private constructor(site: Site) {
    this.#site = site;
  }

  get acknowledged(): number {
    return [...this.#books.values()].reduce((sum, book) => sum + book.acknowledged, 0);
  }

  /** Resolves once each application has acknowledged a second of orders that were sent from now on. */
  async waitUntilServed(): Promise<void> {
    const sinceMs = systemClock.wallMs();
    for (const [application, book] of this.#books)
      await this.#site.waitUntil(`orders of ${application}`, () =>
        book.isServing(sinceMs) ? "served" : undefined,
      );
  }

  /** When each application had acknowledged an order that was sent after this time. */
  servedAtMs(sinceMs: number): number {
    return Math.max(...[...this.#books.values()].map((book) => book.servedAtMs(sinceMs)));
  }

  /** Judges the time until now, and lets each application check its data. */
  async judge(fromMs: number): Promise<Outcome[]> {
    const untilMs = systemClock.wallMs();
    const outcomes = [...this.#books].map(async ([application, book]) => {
      const { faults, items } = await this.#site.check("standby", application);
      return { application, faults, ...book.judge({ fromMs, untilMs }, items) };
    });
    return Promise.all(outcomes);
  }
}

export function describeOutcome({ application, faults, gapS, lostS }: Outcome): string {
  const unsound = faults.length === 0 ? "" : `, UNSOUND: ${faults.slice(0, 3).join("; ")}`;
  return `${application}: gap ${gapS.toFixed(1)} s, lost ${lostS.toFixed(1)} s${unsound}`;
}
