/** The runs of scheduled jobs, an extension to Docker's API. */
import type { JobRun } from "../../docker-api/service-spec.js";

export interface ScheduleRoutes {
  /** The response to a repeated request is empty if its run is not listed any more. */
  "POST /skep/v1/services/:id/run": { response: JobRun | undefined };
}
