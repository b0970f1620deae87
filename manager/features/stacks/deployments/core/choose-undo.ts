/** Decides whether a failed release undoes itself, and which of its services stay. */
import type { UndoPolicy } from "../../../../../shared/docker-api/deployment.js";
import type { Release } from "../../../../../shared/docker-api/release.js";
import type { ServiceSpec } from "../../../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { writtenSources } from "../../../../../shared/model/hand-overs.js";
import { hasPrimaryCheck } from "../../../../../shared/model/primary.js";
import { hasReadinessSettings } from "../../../../../shared/model/readiness.js";
import { hasMembers } from "../../../../../shared/model/replicated-volumes.js";
import { isRouted } from "../../../../../shared/model/route.js";
import { shortName } from "../../../../../shared/model/stack.js";
import type { Task } from "../../../../../shared/model/task.js";
import type { DeploymentFailure } from "../../../../../shared/records/deployment.js";
import { hasServed } from "../../../../scheduling/volumes/core/model/volume-use.js";
import type { StoreView } from "../../../../store/core/view.js";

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
  /** The names of the services that the undo leaves at the failed release. */
  readonly keeps: readonly string[];
  /** The sentences that explain the choice to the user. */
  readonly notes: readonly string[];
  /** The reason why a rollback would endanger data, if it would. */
  readonly danger?: string;
}

interface ReadyTask {
  readonly task: Task;
  readonly template: TaskSpec;
}

export function chooseUndo(failed: FailedRelease, input: UndoInput): UndoChoice {
  const { release, targetSpecs } = input;
  const { Services, Stack: stack } = release;
  const reason = failed.policy === "default" ? reasonToKeep(failed.failure, input) : undefined;
  if (reason !== undefined) return notUndone(reason);

  const servers = Services.filter(({ RunsOnce }) => RunsOnce !== true).map(({ Name }) => Name);
  const wasRemoved = (former: ServiceSpec): boolean =>
    !Services.some(({ Name }) => Name === former.Name);
  const upgraded: string[] = [];
  for (const name of servers) {
    const ready = readyTasks(input, name);
    const service = input.view.serviceByName(name);
    if (service !== undefined && hasMembers(service) && hasNewSecrets(input, name, ready))
      return endangered(
        `the members of ${shortName(stack, name)} have become ready with new secrets, and may no longer replicate with the former ones`,
      );
    const outdated = targetSpecs.filter((former) =>
      ready.some((task) => mayHaveUpgraded(name, task, former)),
    );
    const stays = outdated.some(({ Name }) => Name === name);
    const isDatabase = ready.some(({ template }) => hasPrimaryCheck(template));
    if (stays && isDatabase && hasNewSecrets(input, name, ready))
      return endangered(
        `${describeUpgrade(stack, name)}, and its clients could not log in with the former secrets`,
      );
    if (stays) upgraded.push(name);
    // The service was renamed, and would open the same data under its former name.
    else if (outdated.some(wasRemoved)) return endangered(describeUpgrade(stack, name));
  }
  const needed = addedDependencies(input, upgraded).filter((name) => servers.includes(name));
  const keeps = [...upgraded, ...needed];
  const hasOtherChanges =
    targetSpecs.some(wasRemoved) ||
    changedServices(input).some((name) => servers.includes(name) && !keeps.includes(name));
  if (keeps.length > 0 && !hasOtherChanges)
    return endangered(upgraded.map((name) => describeUpgrade(stack, name)).join("; "));
  const notes = [
    ...upgraded.map(
      (name) =>
        `${shortName(stack, name)} stays as it is, because its new image has become ready, and may have upgraded its data.`,
    ),
    ...needed.map(
      (name) => `${shortName(stack, name)} stays too, because a service that stays depends on it.`,
    ),
  ];
  return { undoes: true, keeps, notes };
}

function reasonToKeep(failure: DeploymentFailure, input: UndoInput): string | undefined {
  const { Source, Stack: stack } = input.release;
  const suspects = failure.services.length > 0 ? failure.services : changedServices(input);
  const pausing = Source?.Services.find(
    ({ Name, Pauses }) => Pauses === true && suspects.includes(Name),
  );
  if (pausing !== undefined)
    return `${shortName(stack, pausing.Name)} has \`failure_action: pause\``;
  const { outsideCause: cause } = failure;
  if (cause === undefined) return failure.reasonToKeep;
  return `${cause.reason}. To finish the release, deploy again once ${cause.remedy}`;
}

function changedServices({ release, target }: UndoInput): string[] {
  const digests = new Set(target.Services.map(({ Digest }) => Digest));
  return release.Services.filter(({ Digest }) => !digests.has(Digest)).map(({ Name }) => Name);
}

/** Lists the dependencies of the given services that the release has added, and that an undo would therefore remove. */
function addedDependencies({ release, target }: UndoInput, services: readonly string[]): string[] {
  const needed = new Set(services);
  for (const { DependsOn, Name } of release.Source?.Services.toReversed() ?? [])
    if (needed.has(Name)) for (const dependency of DependsOn) needed.add(dependency.Name);
  return [...needed].filter((name) => !target.Services.some(({ Name }) => Name === name));
}

/** Lists the tasks of a service that have become ready since the target release, in any deployment. */
function readyTasks({ atMs, target, view }: UndoInput, name: string): ReadyTask[] {
  const service = view.serviceByName(name);
  if (service === undefined) return [];
  const sinceMs = Date.parse(target.EndedAt ?? target.StartedAt);
  const ready: ReadyTask[] = [];
  for (const task of view.tasksOfService(service.id)) {
    const template = view.revision(service.id, task.revision)?.template;
    if (template === undefined || task.ranAtMs === undefined || task.createdAtMs < sinceMs)
      continue;
    const [test = "NONE"] = template.ContainerSpec?.Healthcheck?.Test ?? [];
    const isChecked = test !== "NONE" || hasReadinessSettings(template) || isRouted(service.frame);
    // A database without a check runs for a moment even if it refuses the data of another version.
    // Such a task therefore counts only once it has served for a while.
    if (isChecked || hasServed(task, atMs)) ready.push({ task, template });
  }
  return ready;
}

/** Whether a ready task had another image than the former spec, and could write to the same data. */
function mayHaveUpgraded(
  name: string,
  { task, template }: ReadyTask,
  former: ServiceSpec,
): boolean {
  if (template.ContainerSpec?.Image === former.TaskTemplate?.ContainerSpec?.Image) return false;
  if (former.Name === name && task.inheritedVolumes !== undefined) return true;
  return writtenSources(template).some((source) =>
    writtenSources(former.TaskTemplate).includes(source),
  );
}

/** A database that has become ready with a new password has it in its data. Members log in to each other with it. */
function hasNewSecrets(
  { target, targetSpecs }: UndoInput,
  name: string,
  ready: readonly ReadyTask[],
): boolean {
  const { Secrets: former = [] } =
    targetSpecs.find(({ Name }) => Name === name)?.TaskTemplate?.ContainerSpec ?? {};
  return ready.some(({ template }) => {
    const { Secrets: present = [] } = template.ContainerSpec ?? {};
    // A rollback leaves an external secret at its present version.
    return former.some(({ SecretID, SecretName }) =>
      target.Files.some(({ ID }) => ID === SecretID)
        ? !present.some((secret) => secret.SecretID === SecretID)
        : !present.some((secret) => secret.SecretName === SecretName),
    );
  });
}

function describeUpgrade(stack: string, name: string): string {
  return `the new image of ${shortName(stack, name)} has become ready, and may have upgraded its data`;
}

function endangered(danger: string): UndoChoice {
  return { ...notUndone(danger), danger };
}

function notUndone(reason: string): UndoChoice {
  return { undoes: false, keeps: [], notes: [`Nothing was undone, because ${reason}.`] };
}
