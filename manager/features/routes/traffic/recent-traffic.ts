/**
 * The requests that all routers have reported for each route. Only the leader has them, in memory.
 */
import { MINUTE_MS, SECOND_MS } from "../../../../shared/core/time.js";
import type { RouteStatus } from "../../../../shared/docker-api/routes.js";
import {
  addCounts,
  addTraffic,
  type Counts,
  NO_COUNTS,
  NO_TRAFFIC,
  percentiles,
  type RouteTraffic,
  type Traffic,
} from "../../../../shared/model/traffic.js";
import type { Clock } from "../../../../shared/ports/clock.js";
import { type CountedPeriod, COUNTS_KEPT_MS } from "./core/counted-periods.js";

interface Period {
  readonly fromMs: number;
  readonly routes: Map<string, Traffic>;
}

export class RecentTraffic {
  readonly #clock: Pick<Clock, "nowMs">;
  #current: Period;
  /** The ended periods of the last minute, oldest first. */
  #earlier: readonly Period[] = [];

  /** The ended periods that had requests, without their latencies. Oldest first. */
  #counted: readonly CountedPeriod[] = [];

  #seconds: readonly (CountedPeriod & { readonly routes: Map<string, Counts> })[] = [];

  constructor(clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
    this.#current = { fromMs: clock.nowMs(), routes: new Map() };
  }

  add(traffic: RouteTraffic): void {
    const { routes } = this.#current;
    routes.set(traffic.address, addTraffic(routes.get(traffic.address) ?? NO_TRAFFIC, traffic));
    const second = this.#currentSecond();
    second.set(traffic.address, addCounts(second.get(traffic.address) ?? NO_COUNTS, traffic));
  }

  /**
   * Ends the current period, and drops the periods that began over a minute ago.
   * @returns the requests since the last call
   */
  endPeriod(): ReadonlyMap<string, Traffic> {
    const ended = this.#current;
    const nowMs = this.#clock.nowMs();
    this.#earlier = [...this.#earlier, ended].filter(({ fromMs }) => nowMs - fromMs <= MINUTE_MS);
    this.#current = { fromMs: nowMs, routes: new Map() };
    this.#keepCounts(ended, nowMs);
    return ended.routes;
  }

  get periods(): readonly CountedPeriod[] {
    return this.#counted;
  }

  /** The seconds of the last minute that had reports, including the current second. Oldest first. */
  get seconds(): readonly CountedPeriod[] {
    return this.#seconds;
  }

  of(address: string): NonNullable<RouteStatus["Traffic"]> {
    const { errors, latencies, requests } = [...this.#earlier, this.#current]
      .map(({ routes }) => routes.get(address))
      .filter((traffic) => traffic !== undefined)
      .reduce(addTraffic, NO_TRAFFIC);
    const { fromMs } = this.#earlier[0] ?? this.#current;
    const seconds = Math.max(1, Math.round((this.#clock.nowMs() - fromMs) / SECOND_MS));
    return { Seconds: seconds, Requests: requests, Errors: errors, ...percentiles(latencies) };
  }

  #currentSecond(): Map<string, Counts> {
    const nowMs = this.#clock.nowMs();
    const latest = this.#seconds.at(-1);
    if (latest !== undefined && nowMs < latest.toMs) return latest.routes;
    const second = { fromMs: nowMs, toMs: nowMs + SECOND_MS, routes: new Map<string, Counts>() };
    this.#seconds = [...this.#seconds, second].filter(({ fromMs }) => nowMs - fromMs <= MINUTE_MS);
    return second.routes;
  }

  #keepCounts(ended: Period, toMs: number): void {
    const routes = new Map<string, Counts>();
    for (const [address, traffic] of ended.routes)
      routes.set(address, addCounts(NO_COUNTS, traffic));
    this.#counted = [...this.#counted, { fromMs: ended.fromMs, toMs, routes }].filter(
      (period) => period.routes.size > 0 && toMs - period.fromMs <= COUNTS_KEPT_MS,
    );
  }
}
