/** The service of the benchmark `update`. */
import { SECOND_NS } from "../../shared/core/time.js";
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { RUN_LABEL } from "../start-events.js";

export const REPLICAS = 30;
export const PARALLELISM = 10;
const MONITOR_NS = SECOND_NS;

export const OLD_IMAGE = "skep/busybox:1";
export const NEW_IMAGE = "skep/busybox:2";

export function serviceSpec(run: string): ServiceSpec {
  return {
    Name: run,
    TaskTemplate: {
      ContainerSpec: {
        Image: OLD_IMAGE,
        Command: ["sleep", "10000"],
        Labels: { [RUN_LABEL]: run },
        // `sleep` as PID 1 ignores SIGTERM; the grace period is not measured.
        StopSignal: "SIGKILL",
      },
    },
    Mode: { Replicated: { Replicas: REPLICAS } },
    UpdateConfig: { Parallelism: PARALLELISM, Monitor: MONITOR_NS },
  };
}

export function withImage(spec: ServiceSpec, image: string): ServiceSpec {
  const { TaskTemplate: template = {} } = spec;
  const ContainerSpec = { ...template.ContainerSpec, Image: image };
  return { ...spec, TaskTemplate: { ...template, ContainerSpec } };
}
