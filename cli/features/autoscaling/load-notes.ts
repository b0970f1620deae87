/** The bounds and the load of autoscaled services in `skep service ls`. */
import type { AutoscalingStatus } from "../../../shared/docker-api/autoscaling-status.js";
import type { Service } from "../../../shared/docker-api/service-spec.js";
import { loadPercentage } from "../../../shared/features/autoscaling/core/load-text.js";
import { isAutoscaled } from "../../../shared/settings/core/replica-range.js";
import type { Client } from "../../daemon/client.js";
import { unless } from "../../optional-answer.js";

export async function readLoadNotes(
  client: Client,
  services: readonly Service[],
): Promise<ReadonlyMap<string, string>> {
  if (!services.some(({ Spec }) => isAutoscaled(Spec))) return new Map();
  const statuses = await unless("missing", client.request("GET /skep/v1/autoscaling"));
  return new Map(statuses?.map((status) => [status.ServiceID, autoscalingSummary(status)]));
}

function autoscalingSummary(status: AutoscalingStatus): string {
  const range = `scales ${status.Min}-${status.Max}`;
  if (status.Replicas === 0) return `stopped; ${range}`;
  return `${range}, load ${loadPercentage(status) ?? "unknown"}`;
}
