/** Checks address jobs, which are the jobs with the schedule `@routers`. */
import type { ServiceFrame } from "../../../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { matchesNode, parseConstraints } from "../../../../../shared/model/constraint.js";
import { isAddressJob } from "../../../../../shared/model/schedule.js";
import { routerSettings } from "../../../../../shared/model/settings/table/router.js";
import { ON_ROUTERS, SCHEDULE } from "../../../../../shared/model/settings/table/schedule.js";
import { localVolumes } from "../../../../../shared/model/volumes/local-volumes.js";
import { invalidSchedule } from "../../../../api/services/core/checks/check-runs.js";
import type { StoreView } from "../../../../store/core/view.js";
import { unknownAddressProblem } from "./public-routers.js";

/** @throws InvalidArgumentError */
export function checkAddressJob(frame: ServiceFrame): void {
  const problem = isAddressJob(frame) ? addressJobProblem(frame) : undefined;
  if (problem !== undefined) throw invalidSchedule(frame, problem);
}

function addressJobProblem({ Labels = {}, Mode }: ServiceFrame): string | undefined {
  const { maxDelay, overlap, timezone } = SCHEDULE.rows;
  const useless = [maxDelay, overlap, timezone].find(({ label }) => label in Labels);
  if (useless !== undefined)
    return `the schedule ${ON_ROUTERS} cannot have the setting ${useless.name}`;
  const { MaxConcurrent = 1, TotalCompletions = 1 } = Mode?.ReplicatedJob ?? {};
  if (Mode?.GlobalJob === undefined && MaxConcurrent === 1 && TotalCompletions === 1)
    return undefined;
  return `the schedule ${ON_ROUTERS} needs the mode replicated-job with one replica; to stop the job, suspend its schedule`;
}

export function addressJobWarnings(
  view: StoreView,
  frame: ServiceFrame,
  template: TaskSpec,
): string[] {
  if (!isAddressJob(frame)) return [];
  const constraints = parseConstraints(routerSettings(view.cluster()?.spec).constraints);
  const unknown = unknownAddressProblem(
    view.nodes().filter((node) => matchesNode(constraints, node)),
  );
  const warnings: string[] = [];
  if (unknown !== undefined) warnings.push(`${unknown}.`);
  if (localVolumes(template).length > 0)
    warnings.push("a volume can tie the job to one node, whose loss it then cannot handle.");
  return warnings;
}
