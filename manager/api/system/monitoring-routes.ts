/** Metrics and health, which the host's `MonitoringHandler` answers. */
import { passedRoute, type Route } from "../route.js";

export const monitoringRoutes: readonly Route[] = [
  passedRoute("GET /healthz", { role: "viewer" }),
  passedRoute("GET /readyz", { role: "viewer" }),
  passedRoute("GET /metrics", { role: "viewer" }),
];
