/** Completes the spec of a file with what the service has now, where the file says nothing. */
import type { ServiceSpec } from "../../../../../../shared/docker-api/service-spec.js";
import type { Difference, ServiceStep } from "../../../../../../shared/docker-api/stack-plan.js";
import { COMMIT_LABEL } from "../../../../../../shared/model/commit-label.js";
import { swapsRecipe } from "../../../../../../shared/model/recipe.js";
import { type Service, serviceName } from "../../../../../../shared/model/service.js";
import { STACK_LABEL, stackOf } from "../../../../../../shared/model/stack.js";
import { withKeptScale } from "../../../../../../shared/settings/core/replica-range.js";
import { modeOf } from "../../../../../api/services/core/service-changes.js";
import type { StoreView } from "../../../../../store/core/view.js";

export interface Revising {
  /** The tasks are replaced even if nothing else changes. */
  readonly isForced?: boolean;
  /** The new revision gets this Git commit, or none. Without the field, the service keeps its commit. */
  readonly source?: { readonly commit: string | undefined };
}

export function completeWantedSpec(
  view: StoreView,
  spec: ServiceSpec,
  { isForced = false, source }: Revising = {},
): ServiceSpec {
  const { Mode: mode, TaskTemplate: template = {} } = spec;
  const present = view.serviceByName(serviceName(spec));
  const former = present && view.revision(present.id, present.revision)?.template;
  const replicas = mode?.Replicated?.Replicas ?? present?.frame.Mode?.Replicated?.Replicas;
  const commit = source ? source.commit : former?.ContainerSpec?.Labels?.[COMMIT_LABEL];
  // A file may set the label itself, as an exported one does.
  const labels = {
    ...(commit !== undefined && { [COMMIT_LABEL]: commit }),
    ...template.ContainerSpec?.Labels,
  };
  const complete = {
    ...spec,
    ...(mode?.Replicated &&
      replicas !== undefined && { Mode: { Replicated: { Replicas: replicas } } }),
    TaskTemplate: {
      ...template,
      ContainerSpec: { ...template.ContainerSpec, Labels: labels },
      ForceUpdate: (former?.ForceUpdate ?? 0) + (isForced ? 1 : 0),
    },
  };
  return withKeptScale(complete, present?.frame);
}

/**
 * Whether a step changes the task template. Only such a step records the Git commit, because each commit would
 * otherwise replace all tasks. A change of the placement does not count, because it leaves the tasks that still fit.
 */
export function createsRevision({
  Differences = [],
  Do,
}: Pick<ServiceStep, "Differences" | "Do">): boolean {
  const isOfTask = ({ Path }: Difference): boolean =>
    Path.startsWith("TaskTemplate.") && !Path.startsWith("TaskTemplate.Placement.");
  return Do === "create" || Differences.some(isOfTask);
}

/**
 * Finds the service that must be removed before `spec` is created. As in Docker, the mode of a service
 * cannot change. The recipe for PostgreSQL moves the data in, so the former server must have stopped.
 */
export function serviceToReplace(view: StoreView, spec: ServiceSpec): Service | undefined {
  const present = view.serviceByName(serviceName(spec));
  if (present === undefined || stackOf(present) !== spec.Labels?.[STACK_LABEL]) return undefined;
  const template = view.revision(present.id, present.revision)?.template ?? {};
  if (swapsRecipe({ ...present.frame, TaskTemplate: template }, spec)) return present;
  return modeOf(present.frame) === (modeOf(spec) || "Replicated") ? undefined : present;
}

/** Whether the step starts tasks of a new version, which may change the stack's data. */
export function createsTasks({ Do, Plan }: ServiceStep): boolean {
  return Do !== "keep" && Plan.Totals.Created > 0;
}
