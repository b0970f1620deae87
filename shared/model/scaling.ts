/**
 * The number of replicas of a service. It is in the service's spec, where every client and planner
 * reads it. If a feature chooses it, it changes it there, and updates and rollbacks keep it.
 */
import type { ServiceFrame } from "../docker-api/service-spec.js";
import type { ReplicaRange } from "../features/feature.js";
import { SHARED_FEATURES } from "../features/features.js";

export const AUTOSCALING_FORMAT = 10;

/** The key of the only record of the kind `full-hosts`. */
export const FULL_HOSTS_KEY = "latest";

/** What the cluster remembers of a service's autoscaling. */
export interface ScalingState {
  /** The last changes that the autoscaler has made, oldest first. */
  readonly changes: readonly ScalingChange[];
  readonly limit?: ScalingLimit;
}

export interface ScalingChange {
  readonly atMs: number;
  readonly from: number;
  readonly to: number;
  readonly reason: string;
}

/** A lasting reason why the service cannot follow its load. */
export interface ScalingLimit {
  readonly cause: "maximum" | "room" | "cpu" | "measurement";
  /** A phrase that can follow a colon. It has no figure that changes with the load. */
  readonly detail: string;
}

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

export function replicaCount({ Mode }: ServiceFrame): number {
  return Mode?.Replicated?.Replicas ?? 1;
}

export function withReplicas<Frame extends ServiceFrame>(frame: Frame, replicas: number): Frame {
  return { ...frame, Mode: { Replicated: { ...frame.Mode?.Replicated, Replicas: replicas } } };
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
