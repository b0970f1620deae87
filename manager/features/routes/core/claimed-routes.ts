/** The routes of all services. */
import type { ServiceFrame } from "../../../../shared/docker-api/service-spec.js";
import { type Route, routeAddress, routesOf } from "../../../../shared/model/route.js";
import {
  HTTP_PORT,
  HTTPS_PORT,
  isRouter,
  ROUTER_SERVICE,
} from "../../../../shared/model/router.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import { routerSettings } from "../../../../shared/model/settings/table/router.js";
import { stackOf } from "../../../../shared/model/stack.js";
import type { StoreEvent } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";
import { findRecord, listRecords, recordChange } from "../../../store/records/core/read-records.js";

export interface ClaimedRoute {
  readonly address: string;
  readonly route: Route;
  readonly service: Service;
  /**
   * Another service that has the route too, and gets its requests. A move or a rollback can cause
   * that.
   */
  readonly owner?: Service;
}

/** The routes of all services, ordered by address. */
export function claimedRoutes(view: StoreView): ClaimedRoute[] {
  const claims = view
    .services()
    .filter(({ frame }) => routesOf(frame).length > 0)
    .sort((a, b) => a.createdAtMs - b.createdAtMs)
    .flatMap((service) =>
      routesOf(service.frame).map((route) => ({ address: routeAddress(route), route, service })),
    );
  const chosen = new Map(
    listRecords(view, "route-owners").map(({ key }) => [key, chosenOwners(view, key)]),
  );
  const served = new Map<string, ClaimedRoute>();
  for (const claim of claims) {
    const { address, service } = claim;
    const isChosen = chosen.get(stackOf(service))?.get(address) === serviceName(service.frame);
    if (isChosen || !served.has(address)) served.set(address, claim);
  }
  return claims
    .map((claim) => {
      const other = served.get(claim.address) ?? claim;
      return other === claim ? claim : { ...claim, owner: other.service };
    })
    .sort(byAddress);
}

function byAddress(a: ClaimedRoute, b: ClaimedRoute): number {
  if (a.address === b.address) return 0;
  return a.address < b.address ? -1 : 1;
}

/**
 * The addresses that move within the stack, each with the name of the service that gets its
 * requests.
 */
export function chosenOwners(view: StoreView, stack: string): ReadonlyMap<string, string> {
  const { owners = [] } = findRecord(view, "route-owners", stack)?.facts ?? {};
  return new Map(owners.map(({ address, service }) => [address, service]));
}

/** Whether a deployment is moving routes. A route may then be without a service for a moment. */
export function isMovingRoutes(view: StoreView): boolean {
  return listRecords(view, "route-owners").some(({ key }) => findRecord(view, "deployment", key));
}

export function routerService(view: StoreView): Service | undefined {
  const service = view.serviceByName(ROUTER_SERVICE);
  return isRouter(service?.frame) ? service : undefined;
}

export function changesRoutes(event: StoreEvent): boolean {
  if (event.type !== "service") return recordChange(event)?.kind === "route-owners";
  return [event.before, event.after].some((service) => routesOf(service?.frame).length > 0);
}

/**
 * A port of the routers that the service publishes, if any. With `mode=host` that is allowed if the
 * routers are constrained, because the service can then run on other nodes.
 */
export function takenPort(view: StoreView, frame: ServiceFrame | undefined): number | undefined {
  return frame?.EndpointSpec?.Ports?.find(
    ({ Protocol = "tcp", PublishedPort, PublishMode }) =>
      Protocol === "tcp" &&
      (PublishedPort === HTTP_PORT || PublishedPort === HTTPS_PORT) &&
      (PublishMode !== "host" || routerSettings(view.cluster()?.spec).constraints.length === 0),
  )?.PublishedPort;
}

/** The name of the service that gets the requests of each address now. */
export function routeOwners(view: StoreView, stack: string): Map<string, string> {
  return new Map(
    claimedRoutes(view)
      .filter(({ owner, service }) => owner === undefined && stackOf(service) === stack)
      .map(({ address, service }) => [address, serviceName(service.frame)]),
  );
}
