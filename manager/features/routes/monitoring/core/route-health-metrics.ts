/** The routes that fail, as a metric. Only the leader reports it. */
import { gauge, type Metric } from "../../../../../shared/metrics/core/metric.js";
import { routeAddress } from "../../../../../shared/model/route.js";
import { serviceName } from "../../../../../shared/model/service.js";
import type { LeaderFigures } from "../../../../monitoring/metrics/core/cluster-metrics.js";
import { claimedRoutes } from "../../core/claimed-routes.js";
import { failingRoutes } from "../../traffic/core/route-health.js";

export function routeHealthMetrics(
  leader: Pick<LeaderFigures, "view"> | undefined,
): readonly Metric[] {
  const view = leader?.view;
  const failing = view && failingRoutes(view);
  const served = (view ? claimedRoutes(view) : []).filter(({ owner }) => owner === undefined);
  return [
    gauge(
      "skep_route_failing",
      "Whether a route has failed and not yet recovered, by route and service.",
      served.map(({ route, service }) => ({
        value: Number(failing?.has(routeAddress(route))),
        labels: { route: routeAddress(route), service: serviceName(service.frame) },
      })),
    ),
  ];
}
