/** Decides whether a failed release undoes itself, and which of its services stay. */
import type { UndoPolicy } from "../../../shared/docker-api/deployment.js";
import type { Release, ReleasedService } from "../../../shared/docker-api/release.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { writtenSources } from "../../../shared/model/hand-overs.js";
import { serviceName } from "../../../shared/model/service.js";
import { shortName } from "../../../shared/model/stack.js";
import type { DeploymentFailure } from "../../../shared/records/deployment.js";

export interface FailedRelease {
  readonly policy: UndoPolicy;
  readonly failure: DeploymentFailure;
  /** The services of which a new task has become ready. */
  readonly ready: readonly string[];
}

interface ReleaseWithSpecs {
  readonly release: Release;
  readonly specs: readonly ServiceSpec[];
}

interface UndoChoice {
  readonly undoes: boolean;
  readonly keeps: readonly string[];
  /** Sentences for the user. */
  readonly notes: readonly string[];
}

export function chooseUndo(
  { failure, policy, ready }: FailedRelease,
  failed: ReleaseWithSpecs,
  target: ReleaseWithSpecs,
): UndoChoice {
  const { Services, Source, Stack: stack } = failed.release;
  const isChanged = ({ Digest }: ReleasedService): boolean =>
    !target.release.Services.some((former) => former.Digest === Digest);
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
  const opened = failed.specs.filter(
    (spec) => ready.includes(serviceName(spec)) && servers.some(({ Name }) => Name === spec.Name),
  );
  const keeps: string[] = [];
  for (const spec of opened) {
    const name = serviceName(spec);
    const formerWriters = target.specs.filter((former) => mayHaveUpgraded(spec, former));
    if (formerWriters.some(({ Name }) => Name === name)) keeps.push(name);
    // The service was renamed, and its former self would open the same data.
    else if (formerWriters.some((former) => !Services.some(({ Name }) => Name === former.Name)))
      return notUndone(describeUpgrade(stack, name));
  }
  const hasRemoved = target.release.Services.some(
    (former) => !Services.some(({ Name }) => Name === former.Name),
  );
  if (
    keeps.length > 0 &&
    !hasRemoved &&
    servers.filter(isChanged).every(({ Name }) => keeps.includes(Name))
  )
    return notUndone(keeps.map((name) => describeUpgrade(stack, name)).join("; "));
  const notes = keeps.map(
    (name) =>
      `${shortName(stack, name)} stays as it is, because its new image has become ready, and may have upgraded its data.`,
  );
  return { undoes: true, keeps, notes };
}

function mayHaveUpgraded(
  { TaskTemplate: present }: ServiceSpec,
  { TaskTemplate: former }: ServiceSpec,
): boolean {
  const hasSameData = writtenSources(present).some((source) =>
    writtenSources(former).includes(source),
  );
  return hasSameData && present?.ContainerSpec?.Image !== former?.ContainerSpec?.Image;
}

function describeUpgrade(stack: string, name: string): string {
  return `the new image of ${shortName(stack, name)} has become ready, and may have upgraded its data`;
}

function notUndone(reason: string): UndoChoice {
  return { undoes: false, keeps: [], notes: [`Nothing was undone, because ${reason}.`] };
}
