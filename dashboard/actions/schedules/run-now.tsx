/** Starts a run of a scheduled job. */
import type { Service } from "../../../shared/docker-api/service-spec.js";
import { request } from "../../api/requests.js";
import type { Step } from "../action.js";

export function runNow({ ID }: Service): Step {
  return {
    content: <p>A run starts now, in addition to those of the schedule.</p>,
    button: "Run",
    submit: () => request("POST /skep/v1/services/:id/run", { id: ID }).then(() => undefined),
  };
}
