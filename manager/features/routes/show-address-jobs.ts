/** What each address job has applied, and what keeps it from applying the healthy routers. */
import type { AddressJobStatus } from "../../../shared/docker-api/routes.js";
import { formatTime } from "../../../shared/model/format-time.js";
import { isAddressJob } from "../../../shared/model/schedule.js";
import { serviceName } from "../../../shared/model/service.js";
import type { AddressJobFacts } from "../../../shared/records/address-job.js";
import { addressesOf } from "../../orchestration/orchestrator/core/address-environment.js";
import type { StoreView } from "../../store/core/view.js";
import { addressJobState } from "./address-jobs/core/address-job-state.js";
import { currentFacts } from "./address-jobs/core/plan-address-job.js";
import { publicRouter, unknownAddressProblem } from "./address-jobs/core/public-routers.js";
import { type RouterHealth, routersHealth } from "./core/healthy-routers.js";
import type { RouterObservations } from "./memory.js";

export function showAddressJobs(
  view: StoreView,
  observed: Pick<RouterObservations, "reportOf"> | undefined,
): AddressJobStatus[] {
  const jobs = view.services().filter(({ frame }) => isAddressJob(frame));
  return jobs.map((service) => {
    const facts = currentFacts(view, service);
    const { applied, wanted } = facts;
    const [State, problem] = addressJobState(view, service, facts);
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
        (text) => text !== undefined,
      ),
    };
  });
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
    .map(({ node }) => publicRouter(node)?.name)
    .filter((name) => name !== undefined);
  return names.length === 0 ? undefined : `waiting for ${names.join(", ")} to stay healthy`;
}
