/** Finds the networks that tasks are connected to. */
import type { NetworkId } from "../../../shared/model/ids.js";
import {
  isIngress,
  isRemoved,
  type Network,
  overlayTargets,
} from "../../../shared/model/network.js";
import type { Revision } from "../../../shared/model/revision.js";
import type { StoreView } from "../../store/core/view.js";

/**
 * A cache by the store's list of networks, which stays the same object until a network changes. One
 * pass may ask for a thousand tasks and nodes.
 */
const ingressByList = new WeakMap<readonly Network[], readonly Network[]>();

/** The result includes a removed ingress network, which stays until its tasks have ended. */
export function ingressNetworks(view: StoreView): readonly Network[] {
  const all = view.networks();
  return ingressByList.getOrInsertComputed(all, () => all.filter(isIngress));
}

function ingressNetwork(view: StoreView): Network | undefined {
  return ingressNetworks(view).find((network) => !isRemoved(network));
}

export function presentNetwork(view: StoreView, id: NetworkId): Network | undefined {
  const network = view.network(id);
  return network === undefined || isRemoved(network) ? undefined : network;
}

/** The existing networks that tasks of the revision are connected to. */
export function networksOf(view: StoreView, revision: Revision): readonly Network[] {
  const ingress = revision.mesh === undefined ? undefined : ingressNetwork(view);
  const named = overlayTargets(revision.template)
    .map((id) => presentNetwork(view, id))
    .filter((network) => network !== undefined);
  return ingress === undefined ? named : [ingress, ...named];
}

/** Whether tasks of the revision need the allocator before they can be scheduled. */
export function needsAddresses(view: StoreView, revision: Revision): boolean {
  if (overlayTargets(revision.template).length > 0) return true;
  return revision.mesh !== undefined && ingressNetwork(view) !== undefined;
}
