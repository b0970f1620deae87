/** Selects the routes for which a request turns the maintenance page on or off. */
import type { RouteMaintenanceRequest } from "../../../../../shared/docker-api/routes.js";
import { InvalidArgumentError } from "../../../../../shared/errors/cluster-error.js";
import { addressOf } from "../../../../../shared/model/route.js";
import { serviceName } from "../../../../../shared/model/service.js";
import { shortened } from "../../../../../shared/model/settings/syntax.js";
import { stackOf } from "../../../../../shared/model/stack.js";
import type { StoreView } from "../../../../store/core/view.js";
import { claimedRoutes } from "../../core/claimed-routes.js";
import { maintenancesByRoute } from "../../core/maintenances.js";

interface Candidate {
  readonly address: string;
  readonly service?: string;
  readonly stack?: string;
}

/** Redirects go on, so that they lead to the page. @throws InvalidArgumentError */
export function selectAddresses(view: StoreView, request: RouteMaintenanceRequest): string[] {
  const { Names = [], Stack, State } = request;
  const routes = claimedRoutes(view)
    .filter(({ route }) => route.target.kind === "tasks")
    .map(({ address, service }) => ({
      address,
      service: serviceName(service.frame),
      stack: stackOf(service),
    }));
  const stored = State === "off" ? [...maintenancesByRoute(view).keys()] : [];
  const candidates: Candidate[] = [...routes, ...stored.map((address) => ({ address }))];
  const selected =
    Names.length > 0
      ? Names.flatMap((name) => named(candidates, name))
      : candidates.filter(({ stack }) => Stack === undefined || stack === Stack);
  if (selected.length === 0 && Stack !== undefined)
    throw new InvalidArgumentError(`the stack ${shortened(Stack)} has no route to its tasks`);
  if (selected.length === 0 && State === "on")
    throw new InvalidArgumentError("no service has a route");
  return [...new Set(selected.map(({ address }) => address))].sort();
}

/** `HOST` stands for all routes of the name, and `HOST/` for the one without a path. */
function named(candidates: readonly Candidate[], name: string): Candidate[] {
  const wanted = addressOf(name);
  const hasPath = name.replace(/^https?:\/\//i, "").includes("/");
  const byAddress = candidates.filter(
    ({ address }) => address === wanted || (!hasPath && address.startsWith(`${wanted}/`)),
  );
  if (byAddress.length > 0) return byAddress;
  const byService = candidates.filter(({ service }) => service === name);
  if (byService.length > 0) return byService;
  throw new InvalidArgumentError(
    `${JSON.stringify(shortened(name))} is neither a route to tasks nor a service that has one; see skep route ls`,
  );
}
