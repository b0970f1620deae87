/** The services that simulated clusters need for an address job. */
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { ROUTER_MARK, ROUTER_SERVICE } from "../../shared/model/router.js";

export const ROUTER_STAND_IN: ServiceSpec = {
  Name: ROUTER_SERVICE,
  Labels: { [ROUTER_MARK]: "true" },
  Mode: { Global: {} },
  TaskTemplate: { ContainerSpec: { Image: "plain" } },
};

export function addressJob(Image: string, labels: Record<string, string> = {}): ServiceSpec {
  return {
    Name: "dns",
    Labels: { "skep.schedule": "@routers", ...labels },
    Mode: { ReplicatedJob: {} },
    TaskTemplate: { ContainerSpec: { Image }, RestartPolicy: { Condition: "none" } },
  };
}
