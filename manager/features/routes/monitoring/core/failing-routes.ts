/** Finds the services whose routes fail. The route monitor has already damped its verdicts. */
import { SECOND_MS } from "../../../../../shared/core/time.js";
import type { ServiceId } from "../../../../../shared/model/ids.js";
import { ROUTER_SERVICE } from "../../../../../shared/model/router.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import type { RouteFailure } from "../../../../../shared/records/route-health.js";
import {
  type Finding,
  findingKey,
  type RuleInput,
} from "../../../../monitoring/problems/core/finding.js";
import {
  adviseRepair,
  changeGraceMs,
} from "../../../../monitoring/problems/core/rules/failing-tasks.js";
import {
  dependencyCauses,
  serviceSubject,
  taskCauses,
} from "../../../../monitoring/problems/core/rules/service-causes.js";
import type { StoreView } from "../../../../store/core/view.js";
import { listRecords } from "../../../../store/records/core/read-records.js";
import { routerService } from "../../core/claimed-routes.js";

/**
 * The watch of a release needs this much longer than the route monitor for its verdict. The finding
 * waits for it, because an undone release is reported as a problem of its own.
 */
const VERDICT_MS = 15 * SECOND_MS;

export function findFailingRoutes({ view }: RuleInput): Finding<"route.failing">[] {
  const findings: Finding<"route.failing">[] = [];
  for (const { facts, key } of listRecords(view, "route-health")) {
    const service = view.service(key as ServiceId);
    const failure = service && facts.failures.find((stored) => stillHolds(view, service, stored));
    if (service === undefined || failure === undefined) continue;
    const [route = "", ...others] = failure.routes;
    const routes =
      others.length === 0
        ? `Route ${route} fails`
        : `Route ${route} and ${others.length} more fail`;
    findings.push({
      kind: "route.failing",
      ...serviceSubject(service),
      severity: "critical",
      cause: `${routes}: ${failure.problem}`,
      ...diagnose(view, service, failure),
      outlastsCause: failure.cause === "errors",
      opensAfterMs: changeGraceMs(view, service) > 0 ? VERDICT_MS : 0,
    });
  }
  return findings;
}

/**
 * The route monitor keeps a failure for a while after its cause has ended, so this checks again.
 */
function stillHolds(view: StoreView, service: Service, { cause }: RouteFailure): boolean {
  if (cause !== "tasks" && cause !== "routers") return true;
  const needed = cause === "tasks" ? service : routerService(view);
  return needed === undefined || view.countTasksOfService(needed.id).running === 0;
}

function diagnose(
  view: StoreView,
  service: Service,
  { cause }: RouteFailure,
): Pick<Finding, "causedBy" | "remedy"> {
  const name = serviceName(service.frame);
  switch (cause) {
    case "routers":
      return {
        remedy: `\`skep service explain ${ROUTER_SERVICE}\` says why no router runs.`,
        causedBy: taskCauses(ROUTER_SERVICE),
      };
    case "configuration":
      return {
        remedy: `\`skep route ls\` shows what is wrong. Correct the route of ${name}, and deploy again.`,
      };
    case "tasks":
      return {
        remedy: `\`skep service explain ${name}\` says why no task is ready.`,
        causedBy: taskCauses(name),
      };
    case "errors":
      return {
        remedy: adviseRepair(view, service, `\`skep service logs --tail 50 ${name}\``),
        causedBy: [
          findingKey("node.memory", name),
          findingKey("service.crashing", name),
          ...dependencyCauses(view, service),
        ],
      };
  }
}
