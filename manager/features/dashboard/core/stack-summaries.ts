/** Each stack with its tasks, its release and its URLs. */
import type { StackSummary } from "../../../../shared/docker-api/overview.js";
import { type Route, routeAddress, routesOf, routeUrl } from "../../../../shared/model/route.js";
import type { Service } from "../../../../shared/model/service.js";
import { countTasks } from "../../../orchestration/orchestrator/core/count-tasks.js";
import type { StoreView } from "../../../store/core/view.js";
import { findRecord } from "../../../store/records/core/read-records.js";
import { releasesOf } from "../../../store/records/core/read-releases.js";
import { isDrilled, isLasting, stacksOf } from "../../drill/core/service-facts.js";
import { maintenancesByRoute } from "../../routes/core/maintenances.js";

/** Skep's own services, such as routers and helpers, are left out. */
export function summarizeStacks(view: StoreView): StackSummary[] {
  const byStack = new Map<string, Service[]>();
  for (const service of view.services().filter(isDrilled)) {
    for (const stack of stacksOf(service)) {
      const services = byStack.get(stack) ?? [];
      services.push(service);
      byStack.set(stack, services);
    }
  }
  return [...byStack]
    .map(([name, services]) => summarizeStack(view, name, services))
    .sort((a, b) => a.Name.localeCompare(b.Name));
}

function summarizeStack(view: StoreView, name: string, services: readonly Service[]): StackSummary {
  const counts = services
    .filter((service) => isLasting(view, service))
    .map((service) => countTasks(view, service));
  const routes = services.flatMap(({ frame }) => routesOf(frame)).sort(redirectsLast);
  const maintenances = maintenancesByRoute(view);
  const release =
    findRecord(view, "deployment", name)?.facts.release ?? releasesOf(view, name).at(-1);
  return {
    Name: name,
    Running: counts.reduce((sum, { RunningTasks }) => sum + RunningTasks, 0),
    Desired: counts.reduce((sum, { DesiredTasks }) => sum + DesiredTasks, 0),
    ...(release && {
      Release: {
        Number: release.Number,
        Outcome: release.Outcome,
        StartedAt: release.StartedAt,
        ...(release.RollbackOf !== undefined && { RollbackOf: release.RollbackOf }),
      },
    }),
    URLs: [...new Set(routes.map(routeUrl))],
    ...(routes.some((route) => maintenances.has(routeAddress(route))) && { HasMaintenance: true }),
  };
}

/** Redirects come last. Otherwise the shortest URL comes first, because it is most likely the site's own. */
function redirectsLast(a: Route, b: Route): number {
  const isRedirect = ({ target }: Route): boolean => target.kind === "redirect";
  if (isRedirect(a) !== isRedirect(b)) return isRedirect(a) ? 1 : -1;
  return routeUrl(a).length - routeUrl(b).length;
}
