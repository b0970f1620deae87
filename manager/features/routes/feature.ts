/** Leads the requests for host names to services, with certificates. */
import type { Feature } from "../feature.js";
import { maintenancePageRoutes } from "./api/maintenance-route.js";
import { probeRoutes } from "./api/probe-route.js";
import { certificateRetryRoutes } from "./api/retry-route.js";

export const routes: Feature = {
  routes: [...certificateRetryRoutes, ...maintenancePageRoutes, ...probeRoutes],
};
