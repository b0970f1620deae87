/** Predicts the loss of hosts, and permits a live drill. */
import type { Feature } from "../feature.js";
import { drillRoutes } from "./drill-routes.js";

export const drill: Feature = {
  routes: drillRoutes,
};
