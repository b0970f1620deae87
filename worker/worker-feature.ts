/** What a feature may bring to a worker. */
import type { TaskId } from "../shared/model/ids.js";
import type { Clock } from "../shared/ports/clock.js";
import type { Logger } from "../shared/ports/logger.js";
import type { Assignment } from "./agent/core/apply-assignments.js";
import type { JsonRoutes } from "./container-api/container-api.js";
import type { Engine, UsageSource } from "./engine/engine.js";
import type { Router } from "./routes/router.js";

export interface WorkerFeature {
  /** Creates the requests that the leader may send to this node's container API. */
  readonly nodeRoutes?: (context: WorkerContext) => JsonRoutes;
}

export interface WorkerContext {
  readonly engine: Pick<Engine, "observe" | "prober"> & UsageSource;
  readonly tasks: () => ReadonlyMap<TaskId, Assignment>;
  /** Absent where this host does not support cluster networks. */
  readonly router: Pick<Router, "requestsInFlight"> | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}
