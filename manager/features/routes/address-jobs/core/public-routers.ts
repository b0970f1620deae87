/** The routers that an address job may publish. */
import { type Node, nodeHostname } from "../../../../../shared/model/node.js";
import {
  PUBLIC_ADDRESS_LABEL,
  publicAddresses,
} from "../../../../../shared/model/public-address.js";
import type { PublicRouter } from "../../../../../shared/records/address-job.js";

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

/** @returns undefined if the public addresses of all these nodes are known */
export function unknownAddressProblem(nodes: readonly Node[]): string | undefined {
  const names = nodes.filter((node) => addressesOfNode(node) === undefined).map(nodeHostname);
  if (names.length === 0) return undefined;
  return `no public address is known for ${names.toSorted().join(", ")}: run \`skep node update --label-add ${PUBLIC_ADDRESS_LABEL}=ADDRESS NODE\``;
}
