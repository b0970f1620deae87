/** The route of autoscaling, an extension to Docker's API. */
import type { AutoscalingStatus } from "../../docker-api/autoscaling-status.js";

export interface AutoscalingRoutes {
  "GET /skep/v1/autoscaling": { response: readonly AutoscalingStatus[] };
}
