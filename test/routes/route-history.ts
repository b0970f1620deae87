/** Follows which service gets the requests of a route in a simulated swarm. */
import { claimedRoutes } from "../../manager/features/routes/core/claimed-routes.js";
import { isServing } from "../../manager/networks/state/core/service-endpoints.js";
import { serviceName } from "../../shared/model/service.js";
import type { ReleasedProject } from "../setup/released-project.js";

/** @returns a list that grows with each change: the short name of the service, or `outage` */
export function routeHistory(shop: ReleasedProject, address: string): readonly string[] {
  const history: string[] = [];
  const look = (): void => {
    const { service } =
      claimedRoutes(shop.state).find((one) => one.address === address && !one.owner) ?? {};
    const serves = service && shop.state.tasksOfService(service.id).some(isServing);
    const now = serves ? serviceName(service.frame).replace("myshop_", "") : "outage";
    if (now !== history.at(-1)) history.push(now);
  };
  look();
  shop.swarm.api.store.watch(look);
  return history;
}
