/** What a feature adds to the problems, the events and the metrics of the cluster. */

export interface MonitoringFeature {}
