/**
 * Times that only the leader has observed and the store does not hold. Other managers answer
 * without them: their timers start now, as under a new leader.
 */
import type { NodeId, ServiceId } from "../../../../shared/model/ids.js";
import type { ServiceTraffic } from "../../canaries/core/sum-traffic.js";
import { NO_READY_TIMES, type ReadyTimes } from "./rebalancer/ready-times.js";
import { NO_TIMERS, type ServiceTimers } from "./reconcile-service.js";

export interface LeaderObservations {
  readonly timersOf: (serviceId: ServiceId) => ServiceTimers;
  /** @param nowMs monotonic clock of the caller; may be in the future during a dry run */
  readonly readyTimesAt: (nowMs: number) => ReadyTimes;
  /** How long the node has been down; undefined if this manager has not observed it. */
  readonly downForMs: (nodeId: NodeId) => number | undefined;
  /** What the routers have counted while the service's update holds. */
  readonly trafficOf: (serviceId: ServiceId) => ServiceTraffic;
}

export const NO_OBSERVATIONS: LeaderObservations = {
  timersOf: () => NO_TIMERS,
  readyTimesAt: () => NO_READY_TIMES,
  downForMs: () => undefined,
  trafficOf: () => new Map(),
};
