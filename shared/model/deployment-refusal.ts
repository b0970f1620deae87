/** Refuses a deployment whose dry run shows that new tasks cannot start. */
import type { ServicePlan } from "../docker-api/plan-and-explain.js";

/**
 * @param removesFirst the names of the new services whose predecessors are removed before they start
 * @returns a line for each service that cannot start; undefined if the deployment may begin
 */
export function deploymentRefusal(
  plans: readonly ServicePlan[],
  removesFirst: ReadonlySet<string> = new Set(),
): string | undefined {
  const lines: string[] = [];
  for (const plan of plans) {
    const obstacle =
      plan.Obstacle ?? (removesFirst.has(plan.Name) ? whyNoneStarts(plan) : undefined);
    if (obstacle !== undefined) lines.push(`service ${plan.Name}: ${obstacle}`);
  }
  return lines.length === 0 ? undefined : lines.join("\n");
}

function whyNoneStarts({ Steps, Waiting: [waiting] }: ServicePlan): string | undefined {
  const hasNode = Steps.some(({ Acts }) => Acts.some(({ To }) => To !== undefined));
  if (hasNode || waiting === undefined) return undefined;
  return `the service that it replaces would be removed, and none of its tasks can start: ${waiting.Reason}`;
}
