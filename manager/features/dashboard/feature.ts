/** Serves the pages for a browser, and the overview that they show. */
import type { Feature } from "../feature.js";
import { dashboardRoutes } from "./dashboard-routes.js";
import { overviewRoutes } from "./overview-routes.js";

export const dashboard: Feature = {
  routes: [...dashboardRoutes, ...overviewRoutes],
};
