/** The routers that an address job may publish, and how its tasks learn them. */
import type { ServiceId } from "../../../../shared/model/ids.js";
import { type Node, nodeHostname } from "../../../../shared/model/node.js";
import { isIpv6 } from "../../../../shared/model/node-networks.js";
import { PUBLIC_ADDRESS_LABEL, publicAddresses } from "../../../../shared/model/public-address.js";
import type { Task } from "../../../../shared/model/task.js";
import type { PublicRouter } from "../../../../shared/records/address-job.js";
import { findRecord } from "../../../records/core/read-records.js";
import type { StoreView } from "../../../store/core/view.js";

export function addressesOfNode({ spec, status }: Node): readonly string[] | undefined {
  return publicAddresses(spec.Labels, status.address);
}

/** @returns undefined for a node without a public address */
export function publicRouter(node: Node): PublicRouter | undefined {
  const addresses = [...(addressesOfNode(node) ?? [])];
  // A host chooses its own name, which ends up in the scripts of users.
  const name = nodeHostname(node).replaceAll(/^-|[^\w.-]/g, "_");
  return addresses.length === 0 ? undefined : { nodeId: node.id, name, addresses };
}

/** Without duplicates, which nodes behind one NAT have and DNS providers refuse. */
export function addressesOf(routers: readonly PublicRouter[]): string[] {
  return [...new Set(routers.flatMap(({ addresses }) => addresses))];
}

/** @returns undefined if the public addresses of all these nodes are known */
export function unknownAddressProblem(nodes: readonly Node[]): string | undefined {
  const names = nodes.filter((node) => addressesOfNode(node) === undefined).map(nodeHostname);
  if (names.length === 0) return undefined;
  return `no public address is known for ${names.toSorted().join(", ")}: run \`skep node update --label-add ${PUBLIC_ADDRESS_LABEL}=ADDRESS NODE\``;
}

/** For a new task of a run. @returns undefined unless the service is an address job */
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
    `SKEP_ROUTER_IPV4=${addresses.filter((one) => !isIpv6(one)).join(" ")}`,
    `SKEP_ROUTER_IPV6=${addresses.filter(isIpv6).join(" ")}`,
  ];
}
