/** Finds the servers that a service needs, and keeps it from being deployed while it could not reach them. */
import { MINUTE_MS, SECOND_MS } from "../../../../../shared/core/time.js";
import type { Node } from "../../../../../shared/model/node.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import { findRecord } from "../../../../store/records/core/read-records.js";
import { isScaledToZero, keepsRunning } from "../../releases/watch/core/watched-services.js";
import type { StageInput } from "./deployment-step.js";
import { canServe, disconnectedHost, disturbingHost, returnedHost } from "./lost-hosts.js";
import type { StagedService } from "./stage.js";

/** A host that returns is ready before it has reported that its tasks have ended. */
const REPORTED_WITHIN_MS = 2 * SECOND_MS;
/** A dependency that has a host again, and still does not serve after this time, has a fault that waiting does not cure. */
const RECOVERED_WITHIN_MS = MINUTE_MS;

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
    .filter((service) => keepsRunning(view, service) && !isScaledToZero(service));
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
  const heldBack = new Map<string, LostDependency>();
  if (input.operation.Kind === "rollback") return heldBack;
  for (const { name, write } of next) {
    if (write === "keep" || mayBeStopped(input, name)) continue;
    for (const dependency of dependenciesOf(input, name)) {
      const host = obstructingHost(input, dependency);
      if (host !== undefined) heldBack.set(name, { name: serviceName(dependency.frame), host });
    }
  }
  return heldBack;
}

function mayBeStopped({ plan, state }: StageInput, name: string): boolean {
  const { held = [], moves = [], stopped = [] } = state;
  const planned = plan.volumeMoves?.find(({ Services }) => Services.includes(name));
  const isMoving = moves.some(({ key }) => planned?.Volumes.includes(key) === true);
  return isMoving || held.includes(name) || stopped.includes(name);
}

function obstructingHost(input: StageInput, dependency: Service): Node | undefined {
  const { atMs, operation, state, view } = input;
  const { hostLosses = [] } = state;
  const disconnected = disconnectedHost(view, dependency);
  if (disconnected !== undefined) return disconnected;
  if (canServe(view, dependency))
    return returnedHost(view, dependency, hostLosses, atMs - REPORTED_WITHIN_MS);
  const sinceMs = Math.max(Date.parse(operation.StartedAt), atMs - RECOVERED_WITHIN_MS);
  return disturbingHost(view, dependency, hostLosses, sinceMs);
}
