/**
 * Volumes and routes that pass from one service of a stack to another, as when a service is renamed.
 * Two databases on one volume corrupt it: their lock files do not work across containers.
 */
import type { ServiceSpec } from "../docker-api/service-spec.js";
import type { TaskSpec } from "../docker-api/task-spec.js";
import { dataMounts } from "./default-order.js";
import { routePortsOf } from "./readiness.js";
import { isJob, serviceName } from "./service.js";

export interface SpecChange {
  readonly before: readonly ServiceSpec[];
  readonly after: readonly ServiceSpec[];
}

interface HandOver {
  readonly what: string;
  readonly from: ServiceSpec;
  readonly to: ServiceSpec;
}

type Holdings = (spec: ServiceSpec) => readonly string[];

/** The names of volumes, and the paths on the host. */
export function writtenSources(template: TaskSpec | undefined): string[] {
  return [...new Set(dataMounts(template).map(({ Source = "" }) => Source))];
}

/** What a service writes to after the change, and not before it. */
export function gainedSources({ after, before }: SpecChange): string[] {
  return after.flatMap((spec) => onlyOf(spec, before, sourcesOf));
}

export function dataHandOvers(change: SpecChange): HandOver[] {
  return handOvers(change, sourcesOf).filter(({ from }) => !isJob(from));
}

/** @param removed the names of the services that are removed before the others change */
export function handOverWarnings(change: SpecChange, removed: readonly string[]): string[] {
  const overlaps = dataHandOvers(change)
    .filter(({ from }) => !removed.includes(serviceName(from)))
    .map(
      ({ from, to, what }) =>
        `${serviceName(to)} begins to write to ${what} while ${serviceName(from)} may still do so: if only one may, as with a database, stop ${serviceName(from)} first`,
    );
  const gaps = handOvers(change, (spec) => Object.keys(routePortsOf(spec))).map(
    ({ from, to, what }) =>
      `the route ${what} will be interrupted: ${serviceName(from)} loses it before ${serviceName(to)} serves it`,
  );
  return [...overlaps, ...gaps];
}

function handOvers({ after, before }: SpecChange, holdings: Holdings): HandOver[] {
  return before.flatMap((from) =>
    onlyOf(from, after, holdings).flatMap((what) =>
      after
        .filter((to) => onlyOf(to, before, holdings).includes(what))
        .map((to) => ({ what, from, to })),
    ),
  );
}

/** What this spec has, and the one of the same name among `others` lacks. */
function onlyOf(spec: ServiceSpec, others: readonly ServiceSpec[], holdings: Holdings): string[] {
  const shared = others.filter(({ Name }) => Name === spec.Name).flatMap(holdings);
  return holdings(spec).filter((one) => !shared.includes(one));
}

function sourcesOf({ Mode, TaskTemplate }: ServiceSpec): string[] {
  return Mode?.Replicated?.Replicas === 0 ? [] : writtenSources(TaskTemplate);
}
