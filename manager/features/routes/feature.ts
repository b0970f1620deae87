/** Leads the requests for host names to services, with certificates. */
import { problemRule } from "../../monitoring/problems/core/finding.js";
import type { Feature } from "../feature.js";
import { acceptRouterSettings } from "./accept-settings.js";
import { addressJobWarnings, checkAddressJob } from "./address-jobs/core/check-address-job.js";
import { acceptAddressRun } from "./address-jobs/store-address-job.js";
import { routeListRoutes } from "./api/list-route.js";
import { maintenancePageRoutes } from "./api/maintenance-route.js";
import { probeRoutes } from "./api/probe-route.js";
import { certificateRetryRoutes } from "./api/retry-route.js";
import { chainWarningsOfSecret, chainWarningsOfService } from "./chain-warnings.js";
import { checkDnsSecret } from "./check-dns-challenges.js";
import { checkRouterObjects, checkServiceRoutes } from "./check-routes.js";
import { canaryHeaderWarnings, routerImageWarnings } from "./core/router-image.js";
import { IMAGE_CHANGE_KIND } from "./image-change/image-change.js";
import { certificateMetrics } from "./monitoring/certificate-metrics.js";
import { findCertificateProblems } from "./monitoring/certificate-problems.js";
import { certificateEvents } from "./monitoring/core/certificate-events.js";
import { findFailingRoutes } from "./monitoring/core/failing-routes.js";
import { routeEvents } from "./monitoring/core/route-events.js";
import { routeHealthMetrics } from "./monitoring/core/route-health-metrics.js";

export const routes: Feature = {
  routes: [...certificateRetryRoutes, ...maintenancePageRoutes, ...probeRoutes, ...routeListRoutes],
  problems: [
    problemRule(["route.failing"], findFailingRoutes),
    problemRule(["certificate.route"], findCertificateProblems),
  ],
  events: [certificateEvents, routeEvents],
  metrics: [certificateMetrics, routeHealthMetrics],
  loadPart: async () => (await import("./manager-part.js")).createPart,
  operationKinds: { [IMAGE_CHANGE_KIND]: "admin" },
  acceptSettings: acceptRouterSettings,
  acceptRun: acceptAddressRun,
  checkSpec: checkAddressJob,
  checkWrites({ atMs, changes, view }, role) {
    checkRouterObjects(view, changes, atMs);
    checkDnsSecret(view, changes, role);
  },
  checkServiceChange: checkServiceRoutes,
  serviceWarnings: (view, { service, template }) => [
    ...canaryHeaderWarnings(view, service),
    ...addressJobWarnings(view, service.frame, template),
  ],
  requestWarnings: (view, { after, isPlan }) => (isPlan ? [] : chainWarningsOfService(view, after)),
  secretWarnings: chainWarningsOfSecret,
  clusterWarnings: routerImageWarnings,
};
