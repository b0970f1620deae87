/** Changes the number of replicas with the load of a service. */
import { problemRule } from "../../monitoring/problems/core/finding.js";
import type { Feature } from "../feature.js";
import { autoscalingRoutes } from "./autoscaling-routes.js";
import { checkAutoscaling, checkManualScale } from "./core/check-autoscaling.js";
import { findScalingLimits } from "./core/scaling-limits.js";
import { scalingMetrics } from "./core/scaling-metrics.js";
import {
  endedScalingWarnings,
  outOfBoundsWarnings,
  scaleWarnings,
  stoppedScalingWarnings,
} from "./core/scaling-warnings.js";
import { measuredLoad, showAutoscaling } from "./core/show-autoscaling.js";

export const autoscaling: Feature = {
  routes: autoscalingRoutes,
  problems: [problemRule(["service.scaling"], findScalingLimits)],
  metrics: [scalingMetrics],
  loadPart: async () => (await import("./manager-part.js")).createPart,
  checkSpec: checkAutoscaling,
  checkRevision: checkAutoscaling,
  checkServiceChange(_view, after, before) {
    // A write that leaves the spec alone, such as a rebalance, keeps the stored frame.
    if (after.frame !== before?.frame) checkManualScale(after.frame);
  },
  serviceWarnings: (_view, { before, service }) => [
    ...stoppedScalingWarnings(service),
    ...endedScalingWarnings(service, before),
  ],
  requestWarnings: (_view, request) => scaleWarnings(request),
  stackFileWarnings: outOfBoundsWarnings,
  explainService(service, { memory }) {
    const Autoscaling = showAutoscaling(service, measuredLoad(memory, service.id));
    return Autoscaling === undefined ? {} : { Autoscaling };
  },
};
