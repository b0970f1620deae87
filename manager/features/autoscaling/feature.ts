/** Changes the number of replicas with the load of a service. */
import type { Feature } from "../feature.js";
import { autoscalingRoutes } from "./autoscaling-routes.js";

export const autoscaling: Feature = {
  routes: autoscalingRoutes,
};
