/** The leader's loop that records which routes fail. Every manager derives the events from these records. */
import { SECOND_MS } from "../../../shared/core/time.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { ControlLoop } from "../../loops/control-loop.js";
import type { LeaderLoop } from "../../loops/leader-loops.js";
import { findRecord, listRecords } from "../../records/core/read-records.js";
import { createRecord, removeRecord, updateRecord } from "../../records/write-records.js";
import { isReadableByManagers, RECORDS_FORMAT } from "../../store/core/manager-formats.js";
import type { StoreAccess } from "../../store/store-access.js";
import { type HealthInput, planRouteHealth, type Streak } from "./core/route-health.js";
import type { RecentTraffic } from "./recent-traffic.js";

const PERIOD_MS = 5 * SECOND_MS;
const KIND = "route-health";

interface ObservedRouters extends Pick<HealthInput, "reportOf" | "routes"> {
  readonly traffic: RecentTraffic;
}

export interface RouteMonitorOptions {
  readonly store: StoreAccess;
  readonly routers: () => ObservedRouters | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class RouteMonitor implements LeaderLoop {
  readonly name = "route monitor";
  readonly #options: RouteMonitorOptions;
  readonly #loop: ControlLoop<"routes">;
  #streaks: ReadonlyMap<string, Streak> = new Map();

  constructor(options: RouteMonitorOptions) {
    this.#options = options;
    this.#loop = new ControlLoop({ ...options, name: this.name, reconcile: () => this.#check() });
  }

  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    this.#loop.enqueueAfter("routes", PERIOD_MS);
    await this.#loop.run({ signal });
  }

  async #check(): Promise<void> {
    const { clock, store } = this.#options;
    this.#loop.enqueueAfter("routes", PERIOD_MS);
    const routers = this.#options.routers();
    if (routers === undefined) return;
    const traffic = routers.traffic.endPeriod();
    const view = store.committed;
    if (!isReadableByManagers(view, RECORDS_FORMAT)) return;
    const { records, streaks } = planRouteHealth({
      view,
      routes: routers.routes,
      reportOf: (nodeId) => routers.reportOf(nodeId),
      traffic,
      streaks: this.#streaks,
      nowMs: clock.nowMs(),
    });
    this.#streaks = streaks;
    // Only this loop writes these records, so the plan stays valid meanwhile.
    for (const { key } of listRecords(view, KIND))
      if (!records.has(key as ServiceId)) await store.update((tx) => removeRecord(tx, KIND, key));
    for (const [key, facts] of records) {
      const before = findRecord(view, KIND, key);
      if (before === undefined)
        await store.update((tx) => createRecord(tx, { kind: KIND, key, facts }));
      else if (before.facts !== facts) await store.update((tx) => updateRecord(tx, before, facts));
    }
  }
}
