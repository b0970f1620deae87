/**
 * Routes that pass from one service of a stack to another. Both have the route until the new one is
 * ready, and the former one gets its requests until the deployment switches them.
 */
import type { DeploymentPlan } from "../docker-api/deployment.js";
import type { RollbackPlan } from "../docker-api/release.js";
import type { RouteMove } from "../docker-api/routes.js";
import type { ServiceSpec } from "../docker-api/service-spec.js";
import { parseRoute, ROUTE_LABEL, routeAddress, routesOf, routeTexts } from "./route.js";
import { serviceName } from "./service.js";

/** @param owners the name of the service that gets the requests of each address now */
export function routeMoves(
  owners: ReadonlyMap<string, string>,
  after: readonly ServiceSpec[],
): RouteMove[] {
  const claims = new Map<string, string[]>();
  for (const spec of after)
    for (const address of routesOf(spec).map(routeAddress))
      claims.set(address, [...(claims.get(address) ?? []), serviceName(spec)]);
  const moves: RouteMove[] = [];
  for (const [address, from] of owners) {
    const [to, ...others] = claims.get(address) ?? [];
    const hasOneNewOwner = to !== undefined && to !== from && others.length === 0;
    if (hasOneNewOwner) moves.push({ Address: address, From: from, To: to });
  }
  return moves;
}

/**
 * The services that change only after the switch: those that lose a route, whose next version may not
 * serve it, and their dependents. A service that gains a route cannot wait, nor can its dependencies.
 * @param dependencies by service, in start order
 */
function changedAfterSwitch(
  moves: readonly RouteMove[],
  dependencies: ReadonlyMap<string, readonly string[]>,
): ReadonlySet<string> {
  const needed = new Set(moves.map(({ To }) => To));
  for (const name of needed) for (const other of dependencies.get(name) ?? []) needed.add(other);
  const later = new Set<string>();
  for (const [name, others] of dependencies) {
    const waits =
      moves.some(({ From }) => From === name) || others.some((other) => later.has(other));
    if (waits && !needed.has(name)) later.add(name);
  }
  return later;
}

/**
 * @param orderOf returns the name of a service and the names of its dependencies
 * @returns the services that change before the switch, and those that change after it
 */
export function splitAtSwitch<T>(
  services: readonly T[],
  moves: readonly RouteMove[],
  orderOf: (service: T) => [string, string[]],
): [before: T[], after: T[]] {
  const later = changedAfterSwitch(moves, new Map(services.map(orderOf)));
  const isLater = (service: T): boolean => later.has(orderOf(service)[0]);
  return [services.filter((service) => !isLater(service)), services.filter(isLater)];
}

export type Moves = Pick<DeploymentPlan, "MoveInterruption" | "RouteMoves">;

/** Whether the former services serve until the new ones are ready. */
export function hasSwitch({ MoveInterruption, RouteMoves }: Moves): boolean {
  return RouteMoves.length > 0 && MoveInterruption === undefined;
}

export function movesOfRollback({ RemovesFirst, RouteMoves }: RollbackPlan): Moves {
  return {
    RouteMoves,
    MoveInterruption: RemovesFirst ? "a port, data or resources change hands too" : undefined,
  };
}

/** The spec with the routes that the service must go on serving until the switch. */
export function withKeptRoutes(
  spec: ServiceSpec,
  present: ServiceSpec | undefined,
  addresses: readonly string[],
): ServiceSpec {
  if (addresses.length === 0) return spec;
  const kept = routeTexts(present?.Labels).filter((text) =>
    addresses.includes(routeAddress(parseRoute(text))),
  );
  const routes = [...routeTexts(spec.Labels), ...kept].join(" ");
  return { ...spec, Labels: { ...spec.Labels, [ROUTE_LABEL]: routes } };
}
