/** Calls a monitor outside the cluster while no problem is critical. */
import type { Feature } from "../feature.js";
import { monitorRoutes } from "./monitor-routes.js";

export const outsideMonitor: Feature = {
  routes: monitorRoutes,
  loadPart: async () => (await import("./manager-part.js")).createPart,
};
