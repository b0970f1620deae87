/** What each address job has applied, and what keeps it from applying the healthy routers. */
import type { AddressJobStatus } from "../../../shared/docker-api/routes.js";
import { isAddressJob, scheduleOf } from "../../../shared/model/schedule.js";
import { type Service, serviceName } from "../../../shared/model/service.js";
import type { AddressJobFacts } from "../../../shared/records/address-job.js";
import { addressesOf } from "../../orchestration/orchestrator/core/address-environment.js";
import { currentFacts, isLastRunCurrent } from "../../routes/address-jobs/core/plan-address-job.js";
import {
  publicRouter,
  unknownAddressProblem,
} from "../../routes/address-jobs/core/public-routers.js";
import { type RouterHealth, routersHealth } from "../../routes/core/healthy-routers.js";
import type { RouterObservations } from "../../routes/route-publisher.js";
import type { StoreView } from "../../store/core/view.js";
import { formatTime } from "../core/format-time.js";

export function showAddressJobs(
  view: StoreView,
  observed: Pick<RouterObservations, "reportOf"> | undefined,
): AddressJobStatus[] {
  const jobs = view.services().filter(({ frame }) => isAddressJob(frame));
  return jobs.map((service) => {
    const facts = currentFacts(view, service);
    const { applied, wanted } = facts;
    const [State, problem] = stateOf(view, service, facts);
    const routers = routersHealth(view, (id) => observed?.reportOf(id));
    const unknown = unknownAddressProblem(routers.map(({ node }) => node));
    return {
      ServiceID: service.id,
      ServiceName: serviceName(service.frame),
      State,
      Wanted: addressesOf(wanted),
      Applied: addressesOf(applied?.routers ?? []),
      ...(applied && { AppliedAt: formatTime(applied.atMs) }),
      Problems: [problem, unknown, dampingProblem(routers, facts)].filter(
        (one) => one !== undefined,
      ),
    };
  });
}

function stateOf(
  view: StoreView,
  service: Service,
  facts: AddressJobFacts,
): readonly [state: AddressJobStatus["State"], problem?: string] {
  if (scheduleOf(service.frame)?.isSuspended === true) return ["suspended"];
  if (facts.wanted.length === 0) return ["waiting", "no healthy router has a public address"];
  const ended = service.schedule?.runs.findLast(({ state }) => state !== "running");
  if (ended?.state === "failed")
    return [
      "failing",
      `run ${ended.number} failed: ${ended.message}; see skep service logs ${serviceName(service.frame)}`,
    ];
  const isApplied =
    facts.applied?.run === facts.lastRun?.number && isLastRunCurrent(view, service, facts);
  return [isApplied ? "applied" : "applying"];
}

function dampingProblem(
  routers: readonly RouterHealth[],
  { wanted }: AddressJobFacts,
): string | undefined {
  const names = routers
    .filter(
      ({ node, unhealthy }) =>
        unhealthy === undefined && !wanted.some(({ nodeId }) => nodeId === node.id),
    )
    .flatMap(({ node }) => publicRouter(node)?.name ?? []);
  return names.length === 0 ? undefined : `waiting for ${names.join(", ")} to stay healthy`;
}
