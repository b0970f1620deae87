/** What a feature adds to the problems, the events and the metrics of the cluster. */
import type { Metric } from "../../shared/metrics/core/metric.js";
import type { StoreEvent } from "../store/core/change.js";
import type { ClusterEvent, EventContext } from "./events/core/cluster-event.js";
import type { LeaderFigures } from "./metrics/core/cluster-metrics.js";
import type { ProblemRule } from "./problems/core/finding.js";

export interface MonitoringFeature {
  /** The rules that find the feature's kinds of problems. */
  readonly problems?: readonly ProblemRule[];
  /** Every manager calls these with each committed change, and publishes the events that they return. */
  readonly events?: readonly DescribeChange[];
  /** Every host calls these when it is scraped. */
  readonly metrics?: readonly ReadMetrics[];
}

type DescribeChange = (change: StoreEvent, context: EventContext) => readonly ClusterEvent[];

/** @param leader undefined unless this host leads: the metrics then have no samples */
type ReadMetrics = (leader: LeaderFigures | undefined, wallMs: number) => readonly Metric[];
