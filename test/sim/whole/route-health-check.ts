/** Each service has a route. Its events alternate across all leaders, and the last one is true in the end. */
import { routerService } from "../../../manager/features/routes/core/claimed-routes.js";
import { routeEvents } from "../../../manager/features/routes/monitoring/core/route-events.js";
import { RecentTraffic } from "../../../manager/features/routes/traffic/recent-traffic.js";
import { routeMonitor } from "../../../manager/features/routes/traffic/route-monitor.js";
import type { Loop } from "../../../manager/leader/loops/loop.js";
import type { StoreEvent } from "../../../manager/store/core/change.js";
import { recordChange } from "../../../manager/store/records/core/read-records.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import type { ServedRoute } from "../../../shared/model/route-table.js";
import type { Service } from "../../../shared/model/service.js";
import type { Term } from "../cluster/sim-manager.js";
import type { Check, CheckContext } from "./check-context.js";

export function routeHealthLoop(term: Term): Loop {
  const traffic = new RecentTraffic(term.clock);
  const routers = () => ({
    routes: term.store.committed.services().map(routeOf),
    traffic,
    reportOf: () => undefined,
  });
  return routeMonitor({ ...term, routers });
}

export class RouteHealthCheck implements Check {
  readonly #context: CheckContext;
  readonly #failing = new Set<ServiceId>();

  constructor(context: CheckContext) {
    this.#context = context;
  }

  committed(events: readonly StoreEvent[]): void {
    const { nowMs, view } = this.#context;
    for (const event of events) {
      const change = recordChange(event);
      if (change?.kind !== "route-health") continue;
      const id = change.key as ServiceId;
      if (change.after === undefined) this.#failing.delete(id);
      for (const { action } of routeEvents(event, { view, nowMs, service: () => undefined })) {
        if (this.#failing.has(id) === (action === "failed"))
          this.#context.reportViolation("the events of a route alternate", `${id} ${action}`);
        if (action === "failed") this.#failing.add(id);
        else this.#failing.delete(id);
      }
    }
  }

  deviations(): string[] {
    const { view } = this.#context;
    const runs = (service: Service | undefined): boolean =>
      service !== undefined &&
      view.tasksOfService(service.id).some((task) => this.#context.runs(task));
    return [...this.#failing]
      .filter((id) => !view.service(id) || (runs(view.service(id)) && runs(routerService(view))))
      .map((id) => `the route of ${id} still counts as failed`);
  }
}

function routeOf({ id }: Service): ServedRoute {
  const target = { kind: "tasks", port: 80, prefix: "kept", protocol: "http" } as const;
  return { host: `${id}.test`, path: "", scheme: "http", serviceId: id, target };
}
