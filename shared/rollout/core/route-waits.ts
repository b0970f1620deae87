/** Decides when the routes and address jobs of changed services have settled, and whether they have failed. */
import { MINUTE_MS, SECOND_MS } from "../../core/time.js";
import type { AddressJobStatus, RouteList, RouterStatus } from "../../docker-api/routes.js";
import { earlierRefusals } from "../../model/earlier-releases.js";

/** This is enough to pull the router's image and to order a certificate. */
export const ROUTES_WAIT_MS = MINUTE_MS;

/** How long a job in each state is awaited. */
const JOB_WAIT_MS: Record<AddressJobStatus["State"], number> = {
  applied: 0,
  suspended: 0,
  // The leader may not have given a new job its routers yet.
  waiting: 3 * SECOND_MS,
  // A retry on another node may succeed.
  failing: 20 * SECOND_MS,
  // This is more than the default timeout of a run.
  applying: 3 * MINUTE_MS,
};

/** The list with only the routes and address jobs of these services, which are given by id or name. */
export function routesOfServices(
  list: RouteList,
  services: readonly (string | undefined)[],
): RouteList {
  const isWanted = ({
    ServiceID,
    ServiceName,
  }: Pick<AddressJobStatus, "ServiceID" | "ServiceName">): boolean =>
    services.includes(ServiceID) || services.includes(ServiceName);
  return {
    ...list,
    Routes: list.Routes.filter(isWanted),
    AddressJobs: list.AddressJobs?.filter(isWanted) ?? [],
  };
}

export function areRoutesSettled(list: RouteList): boolean {
  if (!hasRouter(list, "ready") && list.Routers.length > 0) return !hasRouter(list, "pending");
  return list.Routes.every(({ State }) => State !== "pending");
}

/** A route that is merely not ready is no failure, because its DNS record may come later. */
export function routeFailures(list: RouteList): string[] {
  if (hasRouter(list, "failing") && !hasRouter(list, "ready"))
    return ["no router is ready", ...routerProblems(list)];
  return list.Routes.flatMap(({ Problems, Refusals, URL }) =>
    (Refusals ?? earlierRefusals(Problems)).map((refusal) => `${URL}: ${refusal}`),
  );
}

export function routerProblems({ Routers }: RouteList): string[] {
  return Routers.filter(({ Problem }) => Problem).map(
    ({ Hostname, Problem = "" }) => `router on ${Hostname}: ${Problem}`,
  );
}

export function areAddressJobsSettled({ AddressJobs = [] }: RouteList, waitedMs: number): boolean {
  return AddressJobs.every(({ State }) => waitedMs >= JOB_WAIT_MS[State]);
}

export function addressJobFailures({ AddressJobs = [] }: RouteList): string[] {
  return AddressJobs.filter(({ State }) => State === "failing" || State === "applying").map(
    describeAddressJob,
  );
}

export function describeAddressJob({ Problems, ServiceName, State }: AddressJobStatus): string {
  const causes = Problems.join("; ") || `see skep service explain ${ServiceName}`;
  return `address job ${ServiceName} is ${State}: ${causes}`;
}

function hasRouter({ Routers }: RouteList, state: RouterStatus["State"]): boolean {
  return Routers.some(({ State }) => State === state);
}
