/**
 * A service that scales with its load. The number of replicas stays in the service's spec, where every
 * client and planner reads it. The autoscaler changes it there, and updates and rollbacks keep it.
 */
import type { ServiceFrame } from "../docker-api/service-spec.js";
import { AUTOSCALE } from "./settings/table/autoscale.js";

export const AUTOSCALING_FORMAT = 10;

export type AutoscaleSettings = ReturnType<typeof AUTOSCALE.read>;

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

/** @returns undefined unless the service scales with its load */
export function autoscaleSettings({
  Labels,
}: Pick<ServiceFrame, "Labels">): AutoscaleSettings | undefined {
  if (Labels?.[AUTOSCALE.labels.max] === undefined) return undefined;
  const settings = AUTOSCALE.read(Labels);
  return settings.max === 0 ? undefined : settings;
}

export function isAutoscaled(frame: Pick<ServiceFrame, "Labels">): boolean {
  return autoscaleSettings(frame) !== undefined;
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
  const settings = autoscaleSettings(frame);
  if (settings === undefined || frame.Mode?.Replicated === undefined) return frame;
  if (replicaCount(frame) === 0) return frame;
  const isScaling = present !== undefined && isAutoscaled(present) && replicaCount(present) > 0;
  const replicas = replicaCount(isScaling ? present : frame);
  return withReplicas(frame, Math.min(settings.max, Math.max(settings.min, replicas)));
}
