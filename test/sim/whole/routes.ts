/** Deployments of routed services, with the default order of `skep deploy`. */
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { ORDER_KINDS, withDefaultOrder } from "../../../shared/model/default-order.js";
import { withDefaultParallelism } from "../../../shared/model/default-parallelism.js";
import { ROUTE_LABEL } from "../../../shared/model/route.js";
import { isJob } from "../../../shared/model/service.js";
import { pick } from "../pick.js";
import { EDITS } from "./specs.js";
import { servicesOfUsers, update, type UserRequest } from "./user-requests.js";

/** A range of its own leaves the other seeds unchanged. */
export const FIRST_ROUTE_SEED = 300_000;
const ROUTE_SEEDS = 100_000;

export function hasRoutes(seed: number): boolean {
  return seed >= FIRST_ROUTE_SEED && seed < FIRST_ROUTE_SEED + ROUTE_SEEDS;
}

export const ROUTE_REQUESTS: Readonly<Record<string, UserRequest>> = {
  "deploy with a route": (view, random, atMs) => {
    const services = servicesOfUsers(view).filter(({ frame }) => !isJob(frame));
    if (services.length === 0) return [];
    return [
      update(view, pick(random, services), (spec) => routed(EDITS.image(spec, random)), atMs),
    ];
  },
};

function routed(spec: ServiceSpec): ServiceSpec {
  const { Order: _update, ...UpdateConfig } = spec.UpdateConfig ?? {};
  const { Order: _rollback, ...RollbackConfig } = spec.RollbackConfig ?? {};
  const Labels = { [ROUTE_LABEL]: `${spec.Name ?? ""}.test:80` };
  const ordered = withDefaultOrder({ ...spec, Labels, UpdateConfig, RollbackConfig });
  return withDefaultParallelism(ordered, ORDER_KINDS);
}
