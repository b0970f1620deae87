/** What only the leader knows of the routers. */
import type { NodeId } from "../../../shared/model/ids.js";
import type { RouterReport, ServedRoute } from "../../../shared/model/route-table.js";
import { MemoryKey } from "../../leader/core/feature-memory.js";
import type { RecentTraffic } from "./traffic/recent-traffic.js";

export interface RouterObservations {
  /** The routes of the current table. */
  readonly routes: readonly ServedRoute[];
  readonly traffic: RecentTraffic;
  reportOf(nodeId: NodeId): RouterReport | undefined;
  /**
   * The sequence number of the first table that has the route as it is now; `Infinity` if none has.
   */
  publishedAt(address: string): number;
}

/** A manager has them only while it leads. */
export const ROUTERS = new MemoryKey<RouterObservations>("reports of routers");
