/** Predicts what becomes of the floating addresses of lost nodes, and of the addresses that address jobs publish. */
import type { LostAddress } from "../../../../shared/docker-api/drill.js";
import { matchesNode, parseConstraints } from "../../../../shared/model/constraint.js";
import { type Node, nodeAvailability } from "../../../../shared/model/node.js";
import { isAddressJob } from "../../../../shared/model/schedule.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import { routerSettings } from "../../../../shared/model/settings/table/router.js";
import type { StoreView } from "../../../store/core/view.js";
import { addressJobState } from "../../routes/address-jobs/core/address-job-state.js";
import { currentFacts } from "../../routes/address-jobs/core/plan-address-job.js";
import { floatingGroups, holdersOf } from "../../routes/floating/core/floating-groups.js";

/** @param view the state before the loss */
export function lostAddresses(
  view: StoreView,
  lost: readonly Node[],
  { hasQuorum }: { readonly hasQuorum: boolean },
): LostAddress[] {
  const lostIds = new Set<string>(lost.map(({ id }) => id));
  const left = view
    .nodes()
    .filter((node) => !lostIds.has(node.id) && node.status.state === "ready")
    .filter((node) => nodeAvailability(node) !== "drain");
  const addresses: LostAddress[] = [];
  for (const { address, members } of floatingGroups(view, routerSettings(view.cluster()?.spec))) {
    if (!holdersOf(view, address).some(({ id }) => lostIds.has(id))) continue;
    const hasCandidate = members.some(({ nodeId }) => left.some(({ id }) => id === nodeId));
    const withoutQuorum = hasQuorum ? "" : ", if its router stays healthy";
    addresses.push({
      Address: address,
      Outcome: hasCandidate ? "fails-over" : "lost",
      Reason: hasCandidate ? `another node takes it${withoutQuorum}` : "no other node can hold it",
    });
  }
  for (const job of view.services().filter(({ frame }) => isAddressJob(frame))) {
    const { wanted } = currentFacts(view, job);
    const removed = wanted.filter(({ nodeId }) => lostIds.has(nodeId));
    if (removed.length === 0) continue;
    let failure = hasQuorum ? whyJobCannotRun(view, job, left) : "cannot run without a quorum";
    if (removed.length === wanted.length) failure ??= "has no other router";
    addresses.push({
      Address: removed.flatMap((router) => router.addresses).join(),
      Outcome: failure === undefined ? "fails-over" : "lost",
      Reason: `the job ${serviceName(job.frame)} ${failure ?? "removes it"}`,
    });
  }
  return addresses;
}

function whyJobCannotRun(view: StoreView, job: Service, left: readonly Node[]): string | undefined {
  const [state] = addressJobState(view, job, currentFacts(view, job));
  if (state === "failing" || state === "suspended") return `is ${state}`;
  const template = view.revision(job.id, job.revision)?.template;
  const constraints = parseConstraints(template?.Placement?.Constraints ?? []);
  const active = left.filter((node) => nodeAvailability(node) === "active");
  return active.some((node) => matchesNode(constraints, node)) ? undefined : "has no node left";
}
