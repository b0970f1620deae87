/** Drains nodes together with their volumes, and hands volumes over to a successor. */
import type { Feature } from "../feature.js";
import { drainRoutes } from "./drain-routes.js";
import { DRAIN_KINDS } from "./drains.js";

export const drain: Feature = {
  routes: drainRoutes,
  loadPart: async () => (await import("./manager-part.js")).createPart,
  operationKinds: DRAIN_KINDS,
};
