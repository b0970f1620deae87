/** Finds the routes that a deployment moves, and whether their former services can serve meanwhile. */
import type { RouteMove } from "../../../shared/docker-api/routes.js";
import type { StackPlan } from "../../../shared/docker-api/stack-plan.js";
import { dataHandOvers, type SpecChange } from "../../../shared/model/hand-overs.js";
import { routeAddress, routesOf, routeUrl } from "../../../shared/model/route.js";
import { changedAfterSwitch, routeMoves } from "../../../shared/model/route-moves.js";
import { serviceName } from "../../../shared/model/service.js";
import type { Client } from "../../daemon/client.js";
import { DaemonResponseError, UsageError } from "../../errors.js";
import { listRoutes } from "../../operations/routes.js";
import { planStack, type StackChanges } from "../plan-stack.js";
import type { ServiceDeployer } from "../service-deployer.js";
import { scopedName } from "../specs/stack-names.js";
import { dependencyNames } from "./switch-routes.js";

const REFUSALS = ["already-exists", "failed-precondition", "invalid-argument"];

/**
 * @param removed the names of the services that are pruned
 * @throws UsageError if a service that is not in the files would keep a route that they give to another
 */
export async function findMoves(
  client: Client,
  { after, before }: SpecChange,
  removed: readonly string[],
): Promise<RouteMove[]> {
  const claims = before.flatMap((spec) =>
    routesOf(spec).map((route) => ({ name: serviceName(spec), route })),
  );
  if (claims.length === 0) return [];
  // A manager of an earlier release moves no routes, and does not send `Delivery`.
  const served = new Set(
    (await listRoutes(client)).Routes.filter(
      ({ Delivery = "standby" }) => Delivery !== "standby",
    ).map(({ ServiceName, URL }) => `${ServiceName} ${URL}`),
  );
  const owners = claims
    .filter(({ name, route }) => served.has(`${name} ${routeUrl(route)}`))
    .map(({ name, route }) => [routeAddress(route), name] as const);
  const moves = routeMoves(new Map(owners), after);
  for (const { Address, From, To } of moves)
    if (!removed.includes(From) && !after.some(({ Name }) => Name === From))
      throw new UsageError(
        `the route ${Address} is already in use by service ${From}, which is not in the files: add --prune to move it to ${To} and remove ${From}`,
      );
  return moves;
}

/** Why the former services cannot serve until the new ones are ready, as far as the specs show. */
export function dataObstacle(
  change: SpecChange,
  moves: readonly RouteMove[],
  removed: readonly string[],
): string | undefined {
  const losing = [...removed, ...moves.map(({ From }) => From)];
  const first = dataHandOvers(change).find(({ from }) => losing.includes(serviceName(from)));
  return (
    first && `${serviceName(first.to)} takes over ${first.what} from ${serviceName(first.from)}`
  );
}

/** Plans the moves with a switch, unless only a deployment without one is possible. */
export async function planWithMoves(
  client: Client,
  changes: StackChanges,
  deployer: ServiceDeployer,
): Promise<{ readonly changes: StackChanges; readonly plan: StackPlan }> {
  const { moves, obstacle, stack } = changes;
  const planned = async (tried: StackChanges): ReturnType<typeof planWithMoves> => ({
    changes: tried,
    plan: await planStack(client, tried, deployer),
  });
  if (moves.length === 0 || obstacle !== undefined) return await planned(changes);
  const later = changedAfterSwitch(moves, dependencyNames(stack.name, stack.services));
  const rank = (name: string): number => Number(later.has(scopedName(stack.name, name)));
  const services = stack.services.toSorted((a, b) => rank(a.name) - rank(b.name));
  try {
    const switched = await planned({ ...changes, stack: { ...stack, services } });
    const waiting = waitingIn(switched.plan);
    if (waiting.length === 0) return switched;
    const direct = await planned({
      ...changes,
      obstacle: `tasks would wait: ${waiting.join("; ")}`,
    });
    return waitingIn(direct.plan).length < waiting.length ? direct : switched;
  } catch (error) {
    if (!(error instanceof DaemonResponseError) || !REFUSALS.includes(error.code)) throw error;
    return await planned({ ...changes, obstacle: error.message });
  }
}

function waitingIn({ Services }: StackPlan): string[] {
  return Services.flatMap(({ Plan }) => Plan.Waiting.map(({ Reason }) => Reason));
}
