/** One revision of a service, as `GET /skep/v1/services/{id}/history` lists them. */
import type { EndpointPortConfig } from "./endpoint.js";
import type { TaskSpec } from "./task-spec.js";

export interface ServiceRevision {
  readonly Revision: number;
  readonly CreatedAt: string;
  /** `User-Agent` of the client that created it; absent if the cluster did. */
  readonly By?: string;
  /** The earlier revision that this one restores. */
  readonly RollbackOf?: number;
  /** Whether it is the service's current revision. */
  readonly Current: boolean;
  /** Number of tasks of this revision that should run. */
  readonly Tasks: number;
  readonly TaskTemplate: TaskSpec;
  /** Host-published ports. */
  readonly HostPorts?: readonly EndpointPortConfig[];
  /** The ports of routes on which its tasks must listen. */
  readonly RoutePorts?: readonly number[];
}

export interface ServiceHistoryRoutes {
  "GET /skep/v1/services/:id/history": { response: readonly ServiceRevision[] };
}
