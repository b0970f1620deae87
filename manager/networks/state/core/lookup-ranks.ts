/** The lookup order of networks, in the form in which hosts receive it with each endpoint. */
import type { NetworkId } from "../../../../shared/model/ids.js";
import { byLookupOrder } from "../../../../shared/model/lookup-order.js";
import { isIngress, type NetworkAddresses } from "../../../../shared/model/network.js";
import type { Endpoint } from "../../../../shared/model/node-networks.js";
import type { StoreView } from "../../../store/core/view.js";

/** @param addresses the addresses of one task or container, on all its networks */
export function lookupRankOn(
  view: StoreView,
  networkId: NetworkId,
  addresses: readonly NetworkAddresses[],
  stack: string | undefined,
): Pick<Endpoint, "lookupRank"> {
  if (addresses.length === 1) return {};
  const compare = byLookupOrder(stack);
  const lookupRank = addresses
    .map((allocated) => view.network(allocated.networkId))
    .filter((network) => network !== undefined)
    .filter((network) => !isIngress(network))
    .sort((a, b) => compare(a.spec, b.spec))
    .findIndex(({ id }) => id === networkId);
  return lookupRank > 0 ? { lookupRank } : {};
}
