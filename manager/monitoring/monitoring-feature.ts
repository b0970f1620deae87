/** What a feature adds to the problems, the events and the metrics of the cluster. */
import type { Metric } from "../../shared/metrics/core/metric.js";
import type { EventFeature } from "./events/core/cluster-event.js";
import type { LeaderFigures } from "./metrics/core/cluster-metrics.js";
import type { ProblemFeature } from "./problems/core/finding.js";

export interface MonitoringFeature extends EventFeature, ProblemFeature {
  /** Every host calls these when it is scraped. */
  readonly metrics?: readonly ReadMetrics[];
}

/** @param leader undefined unless this host leads: the metrics then have no samples */
type ReadMetrics = (leader: LeaderFigures | undefined, wallMs: number) => readonly Metric[];
