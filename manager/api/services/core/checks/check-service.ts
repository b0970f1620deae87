/**
 * Validates a completed service spec. Its JSON shape was checked before; its name and ports are
 * checked against the store when the change is planned.
 */
import type {
  ServiceMode,
  ServiceSpec,
  UpdateConfig,
} from "../../../../../shared/docker-api/service-spec.js";
import { InvalidArgumentError } from "../../../../../shared/errors/cluster-error.js";
import {
  inField,
  InvalidFieldError,
  invalidServiceLabel,
} from "../../../../../shared/errors/invalid-field.js";
import { MalformedRequestError } from "../../../../../shared/errors/malformed-request.js";
import { BOUND_PORTS_LABEL, boundPortsProblem } from "../../../../../shared/model/bound-ports.js";
import { isJob } from "../../../../../shared/model/service.js";
import { serviceNameProblem } from "../../../../../shared/model/service-name.js";
import { labelsProblem } from "../../../../../shared/settings/core/check-labels.js";
import type { ServiceRules } from "../../../core/service-rules.js";
import { checkCanaries } from "./check-canaries.js";
import { checkEndpoint } from "./check-endpoint.js";
import { checkPlaceholders } from "./check-placeholders.js";
import { checkPrimary } from "./check-primary.js";
import { checkReadiness } from "./check-readiness.js";
import { checkRuns } from "./check-runs.js";
import { checkTaskTemplate } from "./check-task-template.js";

/** Upper limit of tasks that a cluster is designed for. */
const REPLICAS_MAX = 1_000_000;

/** @throws InvalidArgumentError, MalformedRequestError, UnimplementedError */
export function checkService(spec: ServiceSpec, features: readonly ServiceRules[]): void {
  checkName(spec.Name ?? "");
  checkTaskTemplate(spec.TaskTemplate ?? {});
  checkPlaceholders(spec);
  checkMode(spec.Mode ?? {});
  if (isJob(spec) && spec.UpdateConfig !== undefined) {
    throw new InvalidFieldError("UpdateConfig", "Jobs may not have an update config");
  }
  checkUpdate("update", spec.UpdateConfig ?? {});
  checkUpdate("rollback", spec.RollbackConfig ?? {});
  inField("EndpointSpec.Ports", () => checkEndpoint(spec.EndpointSpec ?? {}));
  const invalid = labelsProblem("service", spec.Labels);
  if (invalid !== undefined) throw new InvalidArgumentError(invalid);
  const problem = boundPortsProblem(spec);
  if (problem !== undefined) throw invalidServiceLabel(BOUND_PORTS_LABEL, problem);
  checkCanaries(spec);
  for (const feature of features) feature.checkSpec?.(spec);
  checkRuns(spec);
  checkReadiness(spec);
  checkPrimary(spec);
}

function checkName(name: string): void {
  if (name === "") throw new InvalidArgumentError("meta: name must be provided");
  const problem = serviceNameProblem(name);
  if (problem !== undefined) throw new InvalidArgumentError(problem);
}

function checkMode(mode: ServiceMode): void {
  const modes = (["Replicated", "Global", "ReplicatedJob", "GlobalJob"] as const).filter(
    (name) => mode[name] !== undefined,
  );
  if (modes.length > 1) throw new MalformedRequestError("must specify only one service mode");
  const replicas = mode.Replicated?.Replicas ?? mode.ReplicatedJob?.TotalCompletions ?? 1;
  if (replicas > REPLICAS_MAX) {
    throw new InvalidFieldError(
      "Mode.Replicated.Replicas",
      `invalid number of replicas ${replicas}: Must be at most ${REPLICAS_MAX}`,
    );
  }
}

function checkUpdate(which: "update" | "rollback", config: UpdateConfig): void {
  const field = which === "update" ? "UpdateConfig" : "RollbackConfig";
  if ((config.Delay ?? 0) < 0) {
    throw new InvalidFieldError(
      `${field}.Delay`,
      `TaskSpec: ${which}-delay cannot be negative`,
      "it cannot be negative",
    );
  }
  if ((config.Monitor ?? 0) < 0) {
    throw new InvalidFieldError(
      `${field}.Monitor`,
      `TaskSpec: ${which}-monitor cannot be negative`,
      "it cannot be negative",
    );
  }
  const ratio = config.MaxFailureRatio ?? 0;
  if (ratio < 0 || ratio > 1) {
    throw new InvalidFieldError(
      `${field}.MaxFailureRatio`,
      `TaskSpec: ${which}-maxfailureratio cannot be less than 0 or bigger than 1: ${ratio}`,
      `it must be from 0 to 1, not ${ratio}`,
    );
  }
}
