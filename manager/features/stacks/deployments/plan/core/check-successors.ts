/** Refuses a deployment whose dry run shows that new tasks cannot start. */
import type { DeploymentPlan } from "../../../../../../shared/docker-api/deployment.js";
import type { ServicePlan } from "../../../../../../shared/docker-api/plan-and-explain.js";
import { FailedPreconditionError } from "../../../../../../shared/errors/cluster-error.js";
import { hasSwitch } from "../../../../../../shared/model/route-moves.js";
import type { StoreView } from "../../../../../store/core/view.js";

type OrderedPlan = Pick<DeploymentPlan, "MoveInterruption" | "Remove" | "RouteMoves" | "Services">;

/** @throws FailedPreconditionError with a line for each service that cannot start */
export function checkSuccessors(view: StoreView, plan: OrderedPlan): void {
  const afterRemoval = createdAfterRemoval(view, plan);
  const lines: string[] = [];
  for (const { Plan } of plan.Services) {
    const obstacle =
      Plan.Obstacle ?? (afterRemoval.includes(Plan) ? whyNoneStarts(Plan) : undefined);
    if (obstacle !== undefined) lines.push(`service ${Plan.Name}: ${obstacle}`);
  }
  if (lines.length > 0) throw new FailedPreconditionError(lines.join("\n"));
}

/** Lists the services that are created after a removal: those whose mode changes, and new services that may be pruned services under another name. */
export function createdAfterRemoval(view: StoreView, plan: OrderedPlan): ServicePlan[] {
  const prunesFirst = plan.Remove.length > 0 && !hasSwitch(plan);
  return plan.Services.filter(({ Do }) => Do === "create")
    .map(({ Plan }) => Plan)
    .filter(({ Name }) => prunesFirst || view.serviceByName(Name) !== undefined);
}

/** The ids of the nodes that get the service's tasks. */
export function nodesOf({ Steps }: ServicePlan): string[] {
  const ids = Steps.flatMap(({ Acts }) => Acts).map(({ ToNodeID }) => ToNodeID);
  return [...new Set(ids)].filter((id) => id !== undefined);
}

function whyNoneStarts(plan: ServicePlan): string | undefined {
  const [waiting] = plan.Waiting;
  if (waiting === undefined || nodesOf(plan).length > 0) return undefined;
  return `none of its tasks can start, and another service would be removed first: ${waiting.Reason}. With --detach it is deployed nevertheless, and waits`;
}
