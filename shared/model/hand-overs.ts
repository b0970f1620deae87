/**
 * Volumes that pass from one service of a stack to another, as when a service is renamed.
 * Two databases on one volume corrupt it: their lock files do not work across containers.
 */
import type { ServiceSpec } from "../docker-api/service-spec.js";
import type { TaskSpec } from "../docker-api/task-spec.js";
import { dataMounts } from "./default-order.js";
import { FORMER_LABEL } from "./recipe.js";
import { isJob, serviceName } from "./service.js";

export interface SpecChange {
  readonly before: readonly ServiceSpec[];
  readonly after: readonly ServiceSpec[];
}

interface HandOver {
  /** The name of the volume, or the path on the host. */
  readonly what: string;
  readonly from: ServiceSpec;
  readonly to: ServiceSpec;
}

/** The volumes and the host's paths to which the tasks may write. */
export function writtenSources(template: TaskSpec | undefined): string[] {
  return [...new Set(dataMounts(template).map(({ Source = "" }) => Source))];
}

/** The volumes and paths to which a service writes after the change, but did not before it. */
export function gainedSources({ after, before }: SpecChange): string[] {
  return after.flatMap((spec) => sourcesMissingIn(spec, before));
}

export function dataHandOvers({ after, before }: SpecChange): HandOver[] {
  return before
    .filter((from) => !isJob(from))
    .flatMap((from) =>
      sourcesMissingIn(from, after).flatMap((what) =>
        after
          .filter((to) => sourcesMissingIn(to, before).includes(what))
          .map((to) => ({ what, from, to })),
      ),
    );
}

/** @param removed the names of the services that are removed before the others change */
export function handOverWarnings(change: SpecChange, removed: readonly string[]): string[] {
  return dataHandOvers(change)
    .filter(({ from }) => !removed.includes(serviceName(from)))
    .filter(({ to }) => to.Labels?.[FORMER_LABEL] === undefined)
    .map(
      ({ from, to, what }) =>
        `${serviceName(to)} begins to write to ${what} while ${serviceName(from)} may still do so: if only one may, as with a database, stop ${serviceName(from)} first`,
    );
}

/**
 * The volumes and paths to which `spec` writes, and the service of the same name in `others` does
 * not.
 */
function sourcesMissingIn(spec: ServiceSpec, others: readonly ServiceSpec[]): string[] {
  const shared = others.filter(({ Name }) => Name === spec.Name).flatMap(sourcesOf);
  return sourcesOf(spec).filter((source) => !shared.includes(source));
}

function sourcesOf({ Mode, TaskTemplate }: ServiceSpec): string[] {
  return Mode?.Replicated?.Replicas === 0 ? [] : writtenSources(TaskTemplate);
}
