/** Finds out whether a feature chooses the number of replicas of a service, and keeps that number. */
import type { ServiceFrame } from "../../docker-api/service-spec.js";
import type { ReplicaRange } from "../../features/feature.js";
import { SHARED_FEATURES } from "../../features/features.js";
import { replicaCount, withReplicas } from "../../model/scaling.js";

/** @returns undefined if the user chooses the number of replicas */
export function replicaRange(frame: Pick<ServiceFrame, "Labels">): ReplicaRange | undefined {
  for (const feature of SHARED_FEATURES) {
    const range = feature.replicaRange?.(frame);
    if (range !== undefined) return range;
  }
  return undefined;
}

export function isAutoscaled(frame: Pick<ServiceFrame, "Labels">): boolean {
  return replicaRange(frame) !== undefined;
}

/**
 * Gives an autoscaled spec the number of replicas that it runs with: the present number if the service
 * already scales, and within the bounds in any case. Zero replicas stop the service and its autoscaling.
 * @param present the spec that the service has now; undefined for a new service
 */
export function withKeptScale<Frame extends ServiceFrame>(
  frame: Frame,
  present: ServiceFrame | undefined,
): Frame {
  const range = replicaRange(frame);
  if (range === undefined || frame.Mode?.Replicated === undefined) return frame;
  if (replicaCount(frame) === 0) return frame;
  const isScaling = present !== undefined && isAutoscaled(present) && replicaCount(present) > 0;
  const replicas = replicaCount(isScaling ? present : frame);
  return withReplicas(frame, Math.min(range.max, Math.max(range.min, replicas)));
}
