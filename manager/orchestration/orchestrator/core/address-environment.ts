/** The variables with which the tasks of an address job get the routers. */
import type { ServiceId } from "../../../../shared/model/ids.js";
import { isIpv6 } from "../../../../shared/model/node-networks.js";
import type { Task } from "../../../../shared/model/task.js";
import type { PublicRouter } from "../../../../shared/records/address-job.js";
import type { StoreView } from "../../../store/core/view.js";
import { findRecord } from "../../../store/records/core/read-records.js";

/** The environment of a run's new task. Returns undefined unless the service is an address job. */
export function addressEnvironment(
  view: StoreView,
  serviceId: ServiceId,
): Pick<Task, "environment"> | undefined {
  const routers = findRecord(view, "address-job", serviceId)?.facts.lastRun?.routers;
  return routers && { environment: routerVariables(routers) };
}

export function routerVariables(routers: readonly PublicRouter[]): string[] {
  const addresses = addressesOf(routers);
  return [
    `SKEP_ROUTER_NODES=${routers.map(({ name }) => name).join(" ")}`,
    `SKEP_ROUTER_IPV4=${addresses.filter((address) => !isIpv6(address)).join(" ")}`,
    `SKEP_ROUTER_IPV6=${addresses.filter(isIpv6).join(" ")}`,
  ];
}

/**
 * The routers' addresses, each once. Nodes behind one NAT share an address, and DNS providers
 * refuse duplicates.
 */
export function addressesOf(routers: readonly PublicRouter[]): string[] {
  return [...new Set(routers.flatMap(({ addresses }) => addresses))];
}
