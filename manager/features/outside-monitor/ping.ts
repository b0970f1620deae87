/** Makes one call to the outside monitor. An abort is a failure. */
import type { Clock } from "../../../shared/ports/clock.js";
import type { StoredRecord } from "../../../shared/records/record.js";
import type { Outcome } from "../notifications/core/delivery.js";
import { openRequest, waitForOutcome } from "../notifications/post.js";

/** Healthchecks answers with the status 200 and these bodies when it has not counted a call. */
const IGNORED_CALLS = new Map<string, Outcome>([
  ["OK (not found)", { kind: "refused", message: "the monitor has no check with this URL" }],
  ["OK (rate limited)", { kind: "unavailable", message: "the monitor limits the rate of calls" }],
]);

/** Uptime Kuma 1 takes only GET. Of the response's body, only the first chunk is read. */
export function ping(
  monitor: StoredRecord<"monitor">,
  clock: Clock,
  signal?: AbortSignal,
): Promise<Outcome> {
  const request = openRequest(monitor, "GET", signal);
  request.setHeader("cache-control", "no-cache");
  return waitForOutcome(request.end(), clock, IGNORED_CALLS);
}
