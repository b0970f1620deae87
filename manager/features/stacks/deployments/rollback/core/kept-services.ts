/** The services that an automatic undo leaves as they are. Their routes and volumes stay theirs. */
import type { ServiceSpec } from "../../../../../../shared/docker-api/service-spec.js";
import { dataHandOvers, type SpecChange } from "../../../../../../shared/model/hand-overs.js";
import {
  parseRoute,
  ROUTE_LABEL,
  routeAddress,
  routesOf,
  routeTexts,
} from "../../../../../../shared/model/route.js";
import { serviceName } from "../../../../../../shared/model/service.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { claimedRoutes } from "../../../../routes/core/claimed-routes.js";

/** Removes from the specs the routes whose requests a kept service gets now. */
export function withoutRoutesOfKept(
  view: StoreView,
  specs: readonly ServiceSpec[],
  keeps: readonly string[],
): ServiceSpec[] {
  const taken = claimedRoutes(view)
    .filter(
      ({ owner, service }) => owner === undefined && keeps.includes(serviceName(service.frame)),
    )
    .map(({ address }) => address);
  if (taken.length === 0) return [...specs];
  return specs.map((spec) => {
    const routes = routeTexts(spec.Labels);
    const left = routes.filter((text) => !taken.includes(routeAddress(parseRoute(text))));
    if (left.length === routes.length) return spec;
    const { [ROUTE_LABEL]: _routes, ...labels } = spec.Labels ?? {};
    return {
      ...spec,
      Labels: left.length === 0 ? labels : { ...labels, [ROUTE_LABEL]: left.join(" ") },
    };
  });
}

/**
 * A volume that has passed to a kept service cannot return, because two databases would corrupt it.
 * @param change from the present specs to all specs of the release
 * @returns a line for each service that cannot be restored
 */
export function keptVolumeConflicts(change: SpecChange, keeps: readonly string[]): string[] {
  return dataHandOvers(change)
    .filter(({ from, to }) => keeps.includes(serviceName(from)) && !keeps.includes(serviceName(to)))
    .map(
      ({ from, to, what }) =>
        `service ${serviceName(to)}: it would write to ${what}, which stays with ${serviceName(from)}`,
    );
}

/** A kept service does not get back the routes that it had in the release. */
export function lostRouteWarnings(
  { after, before }: SpecChange,
  keeps: readonly string[],
): string[] {
  const addressesIn = (specs: readonly ServiceSpec[]): string[] =>
    specs
      .filter((spec) => keeps.includes(serviceName(spec)))
      .flatMap((spec) => routesOf(spec).map(routeAddress));
  const present = addressesIn(before);
  return addressesIn(after)
    .filter((address) => !present.includes(address))
    .map(
      (address) => `the route ${address} does not return, because its service is not rolled back`,
    );
}
