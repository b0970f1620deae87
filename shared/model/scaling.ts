/**
 * The number of replicas of a service. It is in the service's spec, where every client and planner
 * reads it. If a feature chooses it, it changes it there, and updates and rollbacks keep it.
 */
import type { ServiceFrame } from "../docker-api/service-spec.js";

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

export function replicaCount({ Mode }: ServiceFrame): number {
  return Mode?.Replicated?.Replicas ?? 1;
}

export function withReplicas<Frame extends ServiceFrame>(frame: Frame, replicas: number): Frame {
  return { ...frame, Mode: { Replicated: { ...frame.Mode?.Replicated, Replicas: replicas } } };
}
