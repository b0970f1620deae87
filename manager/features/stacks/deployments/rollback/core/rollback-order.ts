/** Which services a rollback restores and in which order, which it removes, and which it leaves alone. */
import type { Release, ReleaseDependency } from "../../../../../../shared/docker-api/release.js";
import type { RouteMove } from "../../../../../../shared/docker-api/routes.js";
import type { ServiceSpec } from "../../../../../../shared/docker-api/service-spec.js";
import { hasWorked } from "../../../../../../shared/model/release.js";
import { splitAtSwitch } from "../../../../../../shared/model/route-moves.js";
import { type Service, serviceName } from "../../../../../../shared/model/service.js";
import { servicesOf } from "../../../../../store/core/stack-services.js";
import type { StoreView } from "../../../../../store/core/view.js";
import {
  isUnstartedMigration,
  lifetimeOf,
  presentLifetime,
  runsOnce,
} from "../../../releases/core/migrations.js";

export interface RollbackOrder {
  /** The services that are restored, in start order, each with its dependencies. */
  readonly restored: ReadonlyMap<string, readonly ReleaseDependency[]>;
  readonly removed: readonly Service[];
  /** The names of the services that run once, such as migrations. A rollback leaves them alone, once they have started. */
  readonly jobs: readonly string[];
}

/**
 * @param specs the specs of the target
 * @param keeps the names of the services that are neither restored nor removed
 */
export function rollbackOrder(
  view: StoreView,
  target: Release,
  specs: readonly ServiceSpec[],
  keeps: readonly string[],
): RollbackOrder {
  const released = new Map(specs.map((spec) => [serviceName(spec), lifetimeOf(spec)]));
  const jobs = new Set(target.Services.filter(({ RunsOnce }) => RunsOnce).map(({ Name }) => Name));
  const removed: Service[] = [];
  for (const service of servicesOf(view, target.Stack)) {
    const name = serviceName(service.frame);
    if (keeps.includes(name)) continue;
    const lifetime = released.get(name);
    // If a server of the target has this name, restoring it replaces the migration.
    if (isUnstartedMigration(view, service, target) && lifetime !== "repeated") {
      removed.push(service);
    } else if (runsOnce(view, service)) {
      // A server whose broken version exits with 0 is no migration. A release that has worked shows which it is.
      if (lifetime === undefined || (lifetime === "unknown" && !hasWorked(target))) jobs.add(name);
    } else if (
      lifetime === undefined ||
      (jobs.has(name) && (lifetime === "repeated" || presentLifetime(view, service) !== lifetime))
    ) {
      // A former migration that now repeats cannot be restored without running it. One that had no `restart`
      // would be restarted for ever.
      removed.push(service);
    }
  }
  const order = startOrder(target, jobs);
  for (const name of released.keys()) if (!order.has(name)) order.set(name, []);
  const restored = new Map(
    [...order].filter(([name]) => released.has(name) && !jobs.has(name) && !keeps.includes(name)),
  );
  for (const { frame } of removed) jobs.delete(serviceName(frame));
  return { restored, removed, jobs: [...jobs].sort() };
}

/** Returns the services of a release in start order, with their dependencies on services that are no jobs. */
function startOrder(
  target: Release,
  jobs: ReadonlySet<string>,
): Map<string, readonly ReleaseDependency[]> {
  const order = new Map<string, readonly ReleaseDependency[]>();
  const withoutJob = (dependency: ReleaseDependency): ReleaseDependency[] => {
    if (!jobs.has(dependency.Name)) return [dependency];
    // A service that waited for a migration still waits for the migration's database.
    const indirect = order.get(dependency.Name) ?? [];
    return indirect.map((needed) => ({ ...needed, Restarts: false }));
  };
  for (const { DependsOn, Name } of target.Source?.Services ?? []) {
    const needed = DependsOn.flatMap(withoutJob);
    const distinct = new Map(needed.map((dependency) => [JSON.stringify(dependency), dependency]));
    order.set(Name, [...distinct.values()]);
  }
  return order;
}

/** Puts those services last that change after the routes have moved. */
export function aroundSwitch(
  order: RollbackOrder["restored"],
  moves: readonly RouteMove[],
): RollbackOrder["restored"] {
  return new Map(
    splitAtSwitch([...order], moves, ([name, needed]) => [
      name,
      needed.map(({ Name }) => Name),
    ]).flat(),
  );
}
