/** The autoscaling of a service as the API shows it: the stored changes, and what the leader has measured. */
import { HOUR_MS, SECOND_MS } from "../../../../shared/core/time.js";
import type {
  AutoscalingStatus,
  LoadReading,
  ScalingPoint,
} from "../../../../shared/docker-api/autoscaling-status.js";
import { autoscaleSettings } from "../../../../shared/features/autoscaling/core/settings.js";
import type { ServiceId } from "../../../../shared/model/ids.js";
import { replicaCount } from "../../../../shared/model/scaling.js";
import type { Service } from "../../../../shared/model/service.js";
import { type FeatureMemory, MemoryKey } from "../../../leader/core/feature-memory.js";

export interface ObservedLoad {
  /** Empty if the last measurement is missing. */
  readonly readings: readonly LoadReading[];
  readonly reason: string;
  readonly points: readonly ScalingPoint[];
}

export type LoadOf = (serviceId: ServiceId) => ObservedLoad | undefined;

/** What the leader has measured of autoscaled services. */
export const MEASURED_LOAD = new MemoryKey<LoadOf>("measured load");

const POINTS_KEPT_MS = HOUR_MS;
const POINT_PERIOD_MS = 5 * SECOND_MS;

/** The result is undefined unless this manager leads and has measured the service. */
export function measuredLoad(
  memory: FeatureMemory,
  serviceId: ServiceId,
): ObservedLoad | undefined {
  return memory.find(MEASURED_LOAD)?.(serviceId);
}

/** @returns undefined unless the service scales with its load */
export function showAutoscaling(
  { frame, id, scaling }: Service,
  observed: ObservedLoad | undefined,
): AutoscalingStatus | undefined {
  const settings = autoscaleSettings(frame);
  if (settings === undefined) return undefined;
  return {
    ServiceID: id,
    Min: settings.min,
    Max: settings.max,
    Replicas: replicaCount(frame),
    Load: [...(observed?.readings ?? [])],
    Reason: observed?.reason ?? "the load has not been measured yet",
    Changes: (scaling?.changes ?? []).map(({ atMs, from, reason, to }) => ({
      At: new Date(atMs).toISOString(),
      From: from,
      To: to,
      Reason: reason,
    })),
  };
}

/** A change of the replicas always gets a point, so that the chart shows it at its time. */
export function withPoint(
  points: readonly ScalingPoint[],
  point: ScalingPoint,
): readonly ScalingPoint[] {
  const last = points.at(-1);
  const isDue = last === undefined || Math.abs(point.AtMs - last.AtMs) >= POINT_PERIOD_MS;
  if (!isDue && last.Replicas === point.Replicas) return points;
  const first = points.findIndex(({ AtMs }) => point.AtMs - AtMs <= POINTS_KEPT_MS);
  return first === -1 ? [point] : [...points.slice(first), point];
}
