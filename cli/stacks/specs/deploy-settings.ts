/** The mode of a service, and how its updates proceed. */
import type { ServiceMode, UpdateConfig } from "../../../shared/docker-api/service-spec.js";
import { parseDuration } from "../../flags/amounts.js";
import { omitUndefined } from "../../omit-undefined.js";
import { ComposeFileError } from "../core/problems.js";
import type { ComposeService } from "../schema/service.js";

type Deploy = NonNullable<ComposeService["deploy"]>;

/** A service is `until-complete` if it has a schedule, or if another service waits for its end. */
export type Lifetime = "unlimited" | "until-complete";

export function serviceMode(
  { deploy = {}, scale }: ComposeService,
  lifetime: Lifetime,
): ServiceMode {
  const {
    mode = lifetime === "until-complete" ? "replicated-job" : "replicated",
    replicas = scale,
  } = deploy;
  switch (mode) {
    case "replicated":
      return { Replicated: omitUndefined({ Replicas: replicas }) };
    case "replicated-job":
      return {
        ReplicatedJob: omitUndefined({ MaxConcurrent: replicas, TotalCompletions: replicas }),
      };
    case "global":
    case "global-job":
      if (replicas !== undefined) {
        throw new ComposeFileError(`replicas do not fit the mode ${mode}`, "deploy");
      }
      return mode === "global" ? { Global: {} } : { GlobalJob: {} };
  }
}

/** As with Docker, one task is updated at a time unless the file says otherwise. */
export function updateConfig(given: NonNullable<Deploy["update_config"]>): UpdateConfig {
  const { parallelism = 1, delay, monitor } = given;
  return omitUndefined({
    Parallelism: parallelism,
    Delay: delay === undefined ? undefined : parseDuration(delay),
    FailureAction: given.failure_action,
    Monitor: monitor === undefined ? undefined : parseDuration(monitor),
    MaxFailureRatio: given.max_failure_ratio,
    Order: given.order,
  });
}
