/** What a feature adds to the API. */
import type { MonitoringFeature } from "../monitoring/monitoring-feature.js";
import type { OrchestrationFeature } from "../orchestration/orchestrator/core/orchestration-feature.js";
import type { ApiContext } from "./api-context.js";
import type { RequestHandler } from "./request-handler.js";
import type { Route } from "./route.js";

export interface ApiFeature extends MonitoringFeature, OrchestrationFeature {
  readonly routes?: readonly Route[];
  /** Serves the requests that `proxiedRoute` declares, if they are not for the engine. */
  readonly handler?: (context: ApiContext) => RequestHandler;
}
