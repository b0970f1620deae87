/** The mode of a service is fixed, as in Docker, so a deployment removes the service and creates it again. */
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";

export function modeOf({ Mode: mode = {} }: ServiceSpec): string {
  if (mode.GlobalJob) return "global-job";
  if (mode.ReplicatedJob) return "replicated-job";
  return mode.Global ? "global" : "replicated";
}
