/** Decides whether a failed release undoes itself, and which of its services stay. */
import type { UndoPolicy } from "../../../shared/docker-api/deployment.js";
import type { Release, ReleasedService } from "../../../shared/docker-api/release.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import { writtenSources } from "../../../shared/model/hand-overs.js";
import { hasReadinessSettings } from "../../../shared/model/readiness.js";
import { isRouted } from "../../../shared/model/route.js";
import { shortName } from "../../../shared/model/stack.js";
import type { DeploymentFailure } from "../../../shared/records/deployment.js";
import type { StoreView } from "../../store/core/view.js";
import { hasServed } from "../../volumes/core/volume-use.js";

export interface FailedRelease {
  readonly policy: UndoPolicy;
  readonly failure: DeploymentFailure;
}

interface UndoInput {
  readonly view: StoreView;
  readonly atMs: number;
  readonly release: Release;
  readonly target: Release;
  readonly targetSpecs: readonly ServiceSpec[];
}

interface UndoChoice {
  readonly undoes: boolean;
  readonly keeps: readonly string[];
  /** Sentences for the user. */
  readonly notes: readonly string[];
}

export function chooseUndo({ failure, policy }: FailedRelease, input: UndoInput): UndoChoice {
  const { release, target, targetSpecs } = input;
  const { Services, Source, Stack: stack } = release;
  const isChanged = ({ Digest }: ReleasedService): boolean =>
    !target.Services.some((former) => former.Digest === Digest);
  if (policy === "default") {
    const suspects =
      failure.services.length > 0
        ? failure.services
        : Services.filter(isChanged).map(({ Name }) => Name);
    const pausing = Source?.Services.find(
      ({ Name, Pauses }) => Pauses === true && suspects.includes(Name),
    );
    if (pausing !== undefined)
      return notUndone(`${shortName(stack, pausing.Name)} has \`failure_action: pause\``);
    if (failure.reasonToKeep !== undefined) return notUndone(failure.reasonToKeep);
  }

  const servers = Services.filter(({ RunsOnce }) => RunsOnce !== true);
  const wasRemoved = (former: ServiceSpec): boolean =>
    !Services.some(({ Name }) => Name === former.Name);
  const keeps: string[] = [];
  for (const { Name: name } of servers) {
    const ready = readyTemplates(input, name);
    const outdated = targetSpecs.filter((former) =>
      ready.some((template) => mayHaveUpgraded(template, former)),
    );
    if (outdated.some(({ Name }) => Name === name)) keeps.push(name);
    // The service was renamed, and would open the same data under its former name.
    else if (outdated.some(wasRemoved)) return notUndone(describeUpgrade(stack, name));
  }
  const hasOtherChanges =
    targetSpecs.some(wasRemoved) ||
    servers.filter(isChanged).some(({ Name }) => !keeps.includes(Name));
  if (keeps.length > 0 && !hasOtherChanges)
    return notUndone(keeps.map((name) => describeUpgrade(stack, name)).join("; "));
  const notes = keeps.map(
    (name) =>
      `${shortName(stack, name)} stays as it is, because its new image has become ready, and may have upgraded its data.`,
  );
  return { undoes: true, keeps, notes };
}

/** The templates with which a task of the service has become ready since the target, in whichever deployment. */
function readyTemplates({ atMs, target, view }: UndoInput, name: string): TaskSpec[] {
  const service = view.serviceByName(name);
  if (service === undefined) return [];
  const sinceMs = Date.parse(target.EndedAt ?? target.StartedAt);
  const templates = new Set<TaskSpec>();
  for (const task of view.tasksOfService(service.id)) {
    const template = view.revision(service.id, task.revision)?.template;
    if (template === undefined || task.ranAtMs === undefined || task.createdAtMs < sinceMs)
      continue;
    const [test = "NONE"] = template.ContainerSpec?.Healthcheck?.Test ?? [];
    const isChecked = test !== "NONE" || hasReadinessSettings(template) || isRouted(service.frame);
    // A database without a check runs for a moment even if it refuses the data of another version.
    if (isChecked || hasServed(task, atMs)) templates.add(template);
  }
  return [...templates];
}

function mayHaveUpgraded(present: TaskSpec, { TaskTemplate: former }: ServiceSpec): boolean {
  const hasSameData = writtenSources(present).some((source) =>
    writtenSources(former).includes(source),
  );
  return hasSameData && present.ContainerSpec?.Image !== former?.ContainerSpec?.Image;
}

function describeUpgrade(stack: string, name: string): string {
  return `the new image of ${shortName(stack, name)} has become ready, and may have upgraded its data`;
}

function notUndone(reason: string): UndoChoice {
  return { undoes: false, keeps: [], notes: [`Nothing was undone, because ${reason}.`] };
}
