/** Says which services a deployment interrupts, what causes that, and how to avoid it. */
import { describeDifference } from "../../shared/differences.js";
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import type { Difference, ServiceStep } from "../../shared/docker-api/stack-plan.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { isJob } from "../../shared/model/service.js";
import { IMAGE_LABEL } from "../../shared/model/stack.js";
import { parseStoreReference } from "../../shared/model/stored-image.js";
import { localVolumes } from "../../shared/model/volumes/local-volumes.js";
import { withoutConsequences } from "../../shared/plan-text/compose-differences.js";
import { fileOf } from "../../shared/plan-text/service-changes.js";
import { composeKeyOf } from "../../shared/settings/core/compose-keys.js";

const IMAGE = "TaskTemplate.ContainerSpec.Image";

/** Changes of these fields replace no task, so they are never the cause of an interruption. */
const NO_CAUSE = /^(UpdateConfig|RollbackConfig|Labels\.(?!skep\.route$))/;

export function interruptionLines(step: ServiceStep): string[] {
  const { Differences = [], Forced, Interruption, Plan } = step;
  if (Interruption === undefined) return [];
  const tag = movedTag(Differences);
  const changed = withoutConsequences(Differences).filter(
    ({ Path }) => !NO_CAUSE.test(Path) && !(tag && Path === IMAGE),
  );
  const causes: string[] = [];
  if (tag) causes.push(`the registry has a new image for ${tag}`);
  if (changed.length > 0)
    causes.push(`a change of its ${[...new Set(changed.map(subjectOf))].join(", ")}`);
  if (Forced) causes.push("it restarts with a dependency (restart: true)");
  const lines = [
    `${Plan.Name} will be interrupted: ${Interruption}`,
    `  Cause: ${causes.join("; ") || "its tasks are not up to date"}`,
    "  This lasts until the new version is ready. A version that fails stays down until it is rolled back",
  ];
  if (tag)
    lines.push(
      "  To keep its image, give it `pull_policy: missing` (for `skep deploy`), or add --resolve-image changed",
    );
  return lines;
}

/** The tag that has another digest, although the file names the same image as before. */
function movedTag(differences: readonly Difference[]): string | undefined {
  if (differences.some(({ Path }) => Path === `Labels.${IMAGE_LABEL}`)) return undefined;
  const { After = "", Before = "" } = differences.find(({ Path }) => Path === IMAGE) ?? {};
  const [tag = "", digest] = After.split("@");
  const hasMoved = digest !== undefined && Before.startsWith(`${tag}@`);
  return hasMoved && parseStoreReference(After) === undefined ? tag : undefined;
}

function subjectOf(difference: Difference): string {
  const file = fileOf(difference);
  if (file !== undefined) return `file ${file}`;
  const key = composeKeyOf(difference.Path)?.key ?? difference.Path;
  return key.replace(/^deploy\./, "").replace(/\..*/s, "");
}

/**
 * Describes a step that changes the mode. The mode of a service is fixed, as in Docker, so the
 * manager plans a removal and a new service.
 */
export function withModeChange(
  step: ServiceStep,
  before: ServiceSpec,
  after: ServiceSpec,
): ServiceStep {
  const newMode = modeOf(after);
  const hasVolumes = localVolumes(after.TaskTemplate ?? {}).length > 0;
  const effects = ["it is removed with its revisions and logs, and created again"];
  if (isJob(before)) effects.push("a run that is under way ends");
  if (hasVolumes) effects.push("its volumes stay");
  if (hasVolumes && newMode.startsWith("global")) effects.push("each other host gets its own");
  const differences = [{ Path: "Mode", Before: modeOf(before), After: newMode }];
  return {
    ...step,
    Changes: differences.map(describeDifference),
    Differences: differences,
    Interruption: effects.join("; "),
  };
}

/**
 * Describes the step in which the recipe takes the place of a service.
 * @throws FailedPreconditionError if the manager would update the service, as that of 0.5.0 does
 */
export function withRecipeMove(step: ServiceStep): ServiceStep {
  if (step.Do !== "create")
    throw new FailedPreconditionError(
      `x-postgres can take the place of ${step.Plan.Name} only with a newer release of Skep on every manager: upgrade the cluster first`,
    );
  const differences = [{ Path: "x-postgres", Before: "one server", After: "three members" }];
  return { ...step, Changes: differences.map(describeDifference), Differences: differences };
}

function modeOf({ Mode: mode = {} }: ServiceSpec): string {
  if (mode.GlobalJob) return "global-job";
  if (mode.ReplicatedJob) return "replicated-job";
  return mode.Global ? "global" : "replicated";
}
