/** The dispatcher's narrow interface to routes, which send their table to agents and receive the routers' reports. */
import type { NodeId } from "../../shared/model/ids.js";
import type { RouterReport } from "../../shared/model/route-table.js";
import type { RevisionTraffic } from "../../shared/model/traffic.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { StoreReader, StoreWatcher } from "../store/store-access.js";

/** A publisher lasts for one term of the dispatcher. */
export interface Publisher {
  sessionStarted(nodeId: NodeId): void;
  reported(nodeId: NodeId, report: RouterReport): void;
  close(): void;
}

export interface PublisherOptions {
  readonly store: StoreReader & StoreWatcher;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The current session of each node. It ignores a table that it has sent already. */
  readonly sessions: ReadonlyMap<NodeId, { sendRoutes(tableJson: string): void }>;
  /** Passes the requests that a node has counted on to the orchestration, which judges canaries by them. */
  readonly onTraffic?: (nodeId: NodeId, traffic: readonly RevisionTraffic[]) => void;
}
