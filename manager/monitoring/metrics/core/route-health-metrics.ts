/** The routes that fail, as a metric. Only the leader reports it. */
import { gauge, type Metric } from "../../../../shared/metrics/core/metric.js";
import { routeAddress } from "../../../../shared/model/route.js";
import { serviceName } from "../../../../shared/model/service.js";
import { claimedRoutes } from "../../../features/routes/core/claimed-routes.js";
import { failingRoutes } from "../../../features/routes/traffic/core/route-health.js";
import type { StoreView } from "../../../store/core/view.js";

/** @param view undefined unless this manager leads: the metric then has no samples */
export function routeHealthMetric(view: StoreView | undefined): Metric {
  const failing = view && failingRoutes(view);
  const served = (view ? claimedRoutes(view) : []).filter(({ owner }) => owner === undefined);
  return gauge(
    "skep_route_failing",
    "Whether a route has failed and not yet recovered, by route and service.",
    served.map(({ route, service }) => ({
      value: Number(failing?.has(routeAddress(route))),
      labels: { route: routeAddress(route), service: serviceName(service.frame) },
    })),
  );
}
