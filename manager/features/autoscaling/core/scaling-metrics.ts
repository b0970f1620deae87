/** The load and the bounds of autoscaled services, as metrics. Only the leader reports them. */
import { autoscaleSettings } from "../../../../shared/features/autoscaling/core/settings.js";
import { gauge, type Metric, type Sample } from "../../../../shared/metrics/core/metric.js";
import { serviceName } from "../../../../shared/model/service.js";
import type { LeaderFigures } from "../../../monitoring/metrics/core/cluster-metrics.js";
import { measuredLoad } from "./show-autoscaling.js";

/** @param figures undefined unless this manager leads: the metrics then have no samples */
export function scalingMetrics(figures: LeaderFigures | undefined): readonly Metric[] {
  const bounds: Sample[] = [];
  const loads: Sample[] = [];
  const targets: Sample[] = [];
  const limits: Sample[] = [];
  for (const { frame, id, scaling } of figures?.view.services() ?? []) {
    const settings = autoscaleSettings(frame);
    if (settings === undefined) continue;
    const service = serviceName(frame);
    for (const bound of ["min", "max"] as const)
      bounds.push({ value: settings[bound], labels: { service, bound } });
    const load = figures && measuredLoad(figures.memory, id);
    for (const { Kind: kind, Target, Total } of load?.readings ?? []) {
      loads.push({ value: Total, labels: { service, kind } });
      targets.push({ value: Target, labels: { service, kind } });
    }
    if (scaling?.limit) limits.push({ value: 1, labels: { service, cause: scaling.limit.cause } });
  }
  return [
    gauge(
      "skep_autoscaling_replicas",
      "The minimum and the maximum of a service's replicas.",
      bounds,
    ),
    gauge(
      "skep_autoscaling_load",
      "The load of all tasks of a service: percentages of CPU, requests in flight, or the number of its command.",
      loads,
    ),
    gauge("skep_autoscaling_target", "The part of the load that one task should have.", targets),
    gauge(
      "skep_autoscaling_limited",
      "1 for the reason why a service cannot follow its load.",
      limits,
    ),
  ];
}
