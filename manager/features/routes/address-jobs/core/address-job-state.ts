/** Whether an address job has applied the routers that it should, with its current template. */
import type { AddressJobStatus } from "../../../../../shared/docker-api/routes.js";
import { scheduleOf } from "../../../../../shared/model/schedule.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import type { AddressJobFacts } from "../../../../../shared/records/address-job.js";
import type { StoreView } from "../../../../store/core/view.js";
import { isLastRunCurrent } from "./plan-address-job.js";

export function addressJobState(
  view: StoreView,
  service: Service,
  facts: AddressJobFacts,
): readonly [state: AddressJobStatus["State"], problem?: string] {
  if (scheduleOf(service.frame)?.isSuspended === true) return ["suspended"];
  if (facts.wanted.length === 0) return ["waiting", "no healthy router has a public address"];
  const { applied, lastRun } = facts;
  if (lastRun === undefined || !isLastRunCurrent(view, service, facts)) return ["applying"];
  const attempts = service.schedule?.runs.slice(-lastRun.attempt);
  const ended = attempts?.findLast(({ state }) => state !== "running");
  if (ended?.state === "failed")
    return [
      "failing",
      `run ${ended.number} failed: ${ended.message}; see skep service logs ${serviceName(service.frame)}`,
    ];
  return [applied?.run === lastRun.number ? "applied" : "applying"];
}
