/** Allocates the virtual IPs of a service, among them its fixed addresses. */
import { fixedAddressesOn } from "../../../shared/model/fixed-address.js";
import type { Network, NetworkAddresses, ServiceEndpoint } from "../../../shared/model/network.js";
import type { Service } from "../../../shared/model/service.js";
import type { StoreView } from "../../store/core/view.js";
import type { AllocatedResources } from "./allocated-resources.js";

export interface Allocated<T> {
  readonly allocated: readonly T[];
  readonly error?: string;
}

/**
 * A service keeps an automatic address beside a fixed one, because its clients may have looked it up. It also gets
 * one while its fixed address is in use, so that its name works meanwhile.
 *
 * @param owner the service whose fixed addresses apply
 */
export function allocateVips(
  { resources, nowMs }: { readonly resources: AllocatedResources; readonly nowMs: number },
  networks: readonly Network[],
  before: readonly NetworkAddresses[] = [],
  owner?: Service,
): Allocated<NetworkAddresses> {
  const present = new Map(before.map((vip) => [vip.networkId, vip]));
  const allocated: NetworkAddresses[] = [];
  for (const network of networks) {
    const own = present.get(network.id);
    const fixed = fixedAddressesOn(owner?.frame, network);
    const former = fixedAddressesOn(owner?.previous?.frame, network);
    if (own !== undefined && fixed.length + former.length === 0) {
      allocated.push(own);
      continue;
    }
    const held = (own?.addresses ?? []).filter(
      (address) => !former.includes(address) || fixed.includes(address),
    );
    for (const address of fixed.toReversed())
      if (!held.includes(address) && resources.allocateFixed(network, address))
        held.unshift(address);
    const result = resources.allocate(network, "service", nowMs, held);
    const addresses = result.kind === "failed" ? held : [...held, ...result.addresses];
    if (addresses.length > 0) allocated.push({ networkId: network.id, addresses });
    if (result.kind === "failed") return { allocated, error: result.reason };
  }
  return { allocated };
}

export function hasFixedAddresses(
  view: StoreView,
  { frame }: Service,
  endpoint: ServiceEndpoint | undefined,
): boolean {
  return (endpoint?.vips ?? []).every(({ addresses, networkId }) => {
    const network = view.network(networkId);
    const fixed = network === undefined ? [] : fixedAddressesOn(frame, network);
    return fixed.every((address) => addresses.includes(address));
  });
}
