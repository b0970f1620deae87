/** The leader's loop that records which routes fail. Every manager derives the events from these records. */
import { SECOND_MS } from "../../../../shared/core/time.js";
import type { ServiceId } from "../../../../shared/model/ids.js";
import type { Loop, LoopContext } from "../../../leader/loops/loop.js";
import { isReadableByManagers, RECORDS_FORMAT } from "../../../store/core/manager-formats.js";
import { findRecord, listRecords } from "../../../store/records/core/read-records.js";
import { createRecord, removeRecord, updateRecord } from "../../../store/records/write-records.js";
import { type HealthInput, planRouteHealth, type Streak } from "./core/route-health.js";
import type { RecentTraffic } from "./recent-traffic.js";

const PERIOD_MS = 5 * SECOND_MS;
const KIND = "route-health";

interface ObservedRouters extends Pick<HealthInput, "reportOf" | "routes"> {
  readonly traffic: RecentTraffic;
}

export interface RouteMonitorOptions extends LoopContext {
  readonly routers: () => ObservedRouters | undefined;
}

export function routeMonitor(options: RouteMonitorOptions): Loop {
  const { clock, store } = options;
  let formerStreaks: ReadonlyMap<string, Streak> = new Map();
  return {
    name: "route monitor",
    periodMs: PERIOD_MS,
    async pass() {
      const routers = options.routers();
      if (routers === undefined) return;
      const traffic = routers.traffic.endPeriod();
      const view = store.committed;
      if (!isReadableByManagers(view, RECORDS_FORMAT)) return;
      const { records, streaks } = planRouteHealth({
        view,
        routes: routers.routes,
        reportOf: (nodeId) => routers.reportOf(nodeId),
        traffic,
        streaks: formerStreaks,
        nowMs: clock.nowMs(),
      });
      formerStreaks = streaks;
      // Only this loop writes these records, so the plan stays valid meanwhile.
      for (const { key } of listRecords(view, KIND))
        if (!records.has(key as ServiceId)) await store.update((tx) => removeRecord(tx, KIND, key));
      for (const [key, facts] of records) {
        const before = findRecord(view, KIND, key);
        if (before === undefined)
          await store.update((tx) => createRecord(tx, { kind: KIND, key, facts }));
        else if (before.facts !== facts)
          await store.update((tx) => updateRecord(tx, before, facts));
      }
    },
  };
}
