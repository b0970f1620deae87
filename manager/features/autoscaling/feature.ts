/** Changes the number of replicas with the load of a service. */
import { problemRule } from "../../monitoring/problems/core/finding.js";
import type { Feature } from "../feature.js";
import { autoscalingRoutes } from "./autoscaling-routes.js";
import { findScalingLimits } from "./core/scaling-limits.js";
import { scalingMetrics } from "./core/scaling-metrics.js";

export const autoscaling: Feature = {
  routes: autoscalingRoutes,
  problems: [problemRule(["service.scaling"], findScalingLimits)],
  metrics: [scalingMetrics],
  loadPart: async () => (await import("./manager-part.js")).createPart,
};
