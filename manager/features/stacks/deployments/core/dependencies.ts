/** Finds the servers that a service needs, and keeps it from being deployed while it could not reach them. */
import type { Node } from "../../../../../shared/model/node.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import { findRecord } from "../../../../store/records/core/read-records.js";
import { runsOnce } from "../../releases/core/migrations.js";
import { isScaledToZero } from "../../releases/watch/core/watched-services.js";
import type { StageInput } from "./deployment-step.js";
import { disturbingHost, servesNewTasks } from "./lost-hosts.js";
import type { StagedService } from "./stage.js";

/** A dependency that new tasks cannot rely on, because of a host. */
export interface LostDependency {
  readonly name: string;
  readonly host: Node;
}

/** Lists the servers to which the `depends_on` of a service leads. */
export function dependenciesOf({ operation, view }: StageInput, name: string): Service[] {
  const { Source } = findRecord(view, "deployment", operation.Subject)?.facts.release ?? {};
  const names = new Set([name]);
  // The services are in start order, so one pass from the end finds the indirect dependencies too.
  for (const { DependsOn, Name } of Source?.Services.toReversed() ?? [])
    if (names.has(Name)) for (const dependency of DependsOn) names.add(dependency.Name);
  names.delete(name);
  return [...names]
    .map((each) => view.serviceByName(each))
    .filter((service) => service !== undefined)
    .filter((service) => !runsOnce(view, service) && !isScaledToZero(service));
}

/**
 * Finds the services that have to wait although their turn has come. A migration would fail, and a server would lose tasks that work.
 * A rollback and a service that is stopped already do not wait, because visitors may be refused meanwhile.
 * @returns the reasons by the names of these services
 */
export function heldBackServices(
  input: StageInput,
  next: readonly StagedService[],
): ReadonlyMap<string, LostDependency> {
  const { operation, state } = input;
  const heldBack = new Map<string, LostDependency>();
  if (operation.Kind === "rollback") return heldBack;
  const { held = [], stopped = [] } = state;
  for (const { name, write } of next) {
    if (write === "keep" || held.includes(name) || stopped.includes(name)) continue;
    const lost = unreliableDependency(input, name);
    if (lost !== undefined) heldBack.set(name, lost);
  }
  return heldBack;
}

function unreliableDependency(input: StageInput, name: string): LostDependency | undefined {
  const { operation, state, view } = input;
  const sinceMs = Date.parse(operation.StartedAt);
  for (const dependency of dependenciesOf(input, name)) {
    if (servesNewTasks(view, dependency)) continue;
    const host = disturbingHost(view, dependency, state.hostLosses ?? [], sinceMs);
    if (host !== undefined) return { name: serviceName(dependency.frame), host };
  }
  return undefined;
}
