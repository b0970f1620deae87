/** Which services a rollback restores and in which order, which it removes, and which it leaves alone. */
import type { Release, ReleaseDependency } from "../../../../shared/docker-api/release.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import { runsOnce, servicesOf } from "../../../releases/core/stack-content.js";
import type { StoreView } from "../../../store/core/view.js";

export interface RollbackOrder {
  /** The dependencies of each service, in start order. */
  readonly restored: ReadonlyMap<string, readonly ReleaseDependency[]>;
  readonly removed: readonly Service[];
  readonly jobs: readonly string[];
}

export function rollbackOrder(view: StoreView, target: Release): RollbackOrder {
  const released = new Set(target.Services.map(({ Name }) => Name));
  const jobs = new Set(target.Services.filter(({ RunsOnce }) => RunsOnce).map(({ Name }) => Name));
  const removed: Service[] = [];
  for (const service of servicesOf(view, target.Stack)) {
    const name = serviceName(service.frame);
    // A server whose broken version exits with 0 is no migration. Only a client that waited has shown which it is.
    const isKnown = released.has(name) && target.Outcome === "succeeded";
    if (!isKnown && runsOnce(view, service)) jobs.add(name);
    else if (!released.has(name)) removed.push(service);
  }
  const order = new Map<string, readonly ReleaseDependency[]>();
  for (const { DependsOn, Name } of target.Source?.Services ?? []) {
    // What waited for a migration still waits for the migration's database.
    const needed = DependsOn.flatMap((one) =>
      jobs.has(one.Name)
        ? (order.get(one.Name) ?? []).map((its) => ({ ...its, Restarts: false }))
        : one,
    );
    order.set(Name, [...new Map(needed.map((one) => [JSON.stringify(one), one])).values()]);
  }
  for (const name of released) if (!order.has(name)) order.set(name, []);
  const restored = new Map([...order].filter(([name]) => released.has(name) && !jobs.has(name)));
  return { restored, removed, jobs: [...jobs].sort() };
}
