/** Metrics and health, which the host's `MonitoringHandler` answers. */
import { proxiedRoute, type Route } from "../route.js";

export const monitoringRoutes: readonly Route[] = [
  proxiedRoute("GET /healthz", { role: "viewer" }),
  proxiedRoute("GET /readyz", { role: "viewer" }),
  proxiedRoute("GET /metrics", { role: "viewer" }),
];
