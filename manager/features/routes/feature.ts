/** Leads the requests for host names to services, with certificates. */
import { problemRule } from "../../monitoring/problems/core/finding.js";
import type { Feature } from "../feature.js";
import { maintenancePageRoutes } from "./api/maintenance-route.js";
import { probeRoutes } from "./api/probe-route.js";
import { certificateRetryRoutes } from "./api/retry-route.js";
import { certificateMetrics } from "./monitoring/certificate-metrics.js";
import { findCertificateProblems } from "./monitoring/certificate-problems.js";
import { certificateEvents } from "./monitoring/core/certificate-events.js";
import { findFailingRoutes } from "./monitoring/core/failing-routes.js";
import { routeEvents } from "./monitoring/core/route-events.js";
import { routeHealthMetrics } from "./monitoring/core/route-health-metrics.js";

export const routes: Feature = {
  routes: [...certificateRetryRoutes, ...maintenancePageRoutes, ...probeRoutes],
  problems: [
    problemRule(["route.failing"], findFailingRoutes),
    problemRule(["certificate.route"], findCertificateProblems),
  ],
  events: [certificateEvents, routeEvents],
  metrics: [certificateMetrics, routeHealthMetrics],
  loadPart: async () => (await import("./manager-part.js")).createPart,
};
