/**
 * Decides how the visitors of a service are shared out while two versions serve. The result depends only on
 * the network state, so every router decides alike.
 */
import {
  type Endpoint,
  type RoutedTask,
  versionOf,
} from "../../../../shared/model/node-networks.js";

export type RoutedEndpoint = Endpoint & { readonly routed: RoutedTask };

export interface Version {
  /** The version's number, as `versionOf` gives it. */
  readonly id: number;
  /** The tasks of this version that serve. */
  readonly tasks: readonly RoutedEndpoint[];
}

export interface VersionSplit {
  /** The version to which the update or the rollback leads. */
  readonly next: Version;
  readonly former: Version;
  /** The revision of the update. */
  readonly revision: number;
  /** The version of the pages that were loaded before there was a cookie. */
  readonly initial: Version;
}

/**
 * A version keeps its visitors only while it has this share of the tasks. Open pages stay with
 * their version, and the last tasks of a large service could not serve them all.
 */
const HOLDING_SHARE_MIN = 1 / 4;

/** @returns undefined if all visitors get the same tasks, which `visitedTasks` gives */
export function versionSplit(tasks: readonly RoutedEndpoint[]): VersionSplit | undefined {
  const split = twoVersions(tasks);
  return split && canHold(split.former, split.next) ? split : undefined;
}

/** The tasks for all visitors of a service without a split. */
export function visitedTasks(tasks: readonly RoutedEndpoint[]): readonly RoutedEndpoint[] {
  return twoVersions(tasks)?.next.tasks ?? tasks.filter(isServing);
}

export function servingVersions(all: readonly RoutedEndpoint[]): Version[] {
  const byId = new Map<number, RoutedEndpoint[]>();
  for (const task of all.filter(isServing)) {
    const id = versionOf(task.routed);
    if (!byId.has(id)) byId.set(id, []);
    byId.get(id)?.push(task);
  }
  return [...byId].map(([id, tasks]) => ({ id, tasks }));
}

function twoVersions(all: readonly RoutedEndpoint[]): VersionSplit | undefined {
  const versions = servingVersions(all);
  if (versions.length < 2) return undefined;
  // A rollback shows in its first task, before that serves.
  const latest = all
    .filter((task) => versions.some(({ id }) => id === versionOf(task.routed)))
    .reduce((a, b) => (b.routed.revision > a.routed.revision ? b : a));
  const next = versions.find(({ id }) => id === versionOf(latest.routed));
  // An update may follow one that was not finished. The smaller remainder gets no visitors.
  const [former] = versions
    .filter((version) => version !== next)
    .sort((a, b) => b.tasks.length - a.tasks.length || a.id - b.id);
  if (next === undefined || former === undefined) return undefined;
  const isRestored = firstRevision(next) < firstRevision(former) && canHold(next, former);
  return { next, former, revision: latest.routed.revision, initial: isRestored ? next : former };
}

function canHold(version: Version, other: Version): boolean {
  return version.tasks.length >= HOLDING_SHARE_MIN * (version.tasks.length + other.tasks.length);
}

function firstRevision({ tasks }: Version): number {
  return tasks.reduce((first, { routed }) => Math.min(first, routed.revision), Infinity);
}

export function isServing({ state }: RoutedEndpoint): boolean {
  return state === "serving";
}
