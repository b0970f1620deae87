/** How long the stop signal of a routed task waits for the requests that routers have sent to it. */
import { NS_PER_MS } from "../core/time.js";
import type { TaskSpec } from "../docker-api/task-spec.js";

/**
 * The wait is limited, because a WebSocket or a stream always takes the whole time, and some grace
 * periods last hours.
 */
const REQUESTS_LIMIT_MS = 30_000;

export function requestsLimitMs({ ContainerSpec }: TaskSpec = {}): number {
  return Math.min(REQUESTS_LIMIT_MS, (ContainerSpec?.StopGracePeriod ?? 0) / NS_PER_MS);
}
