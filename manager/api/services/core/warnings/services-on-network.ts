/** Keeps an index of the services on each network. Without it, each change of a service would read all services. */
import type { NetworkId, ServiceId } from "../../../../../shared/model/ids.js";
import { overlayTargets } from "../../../../../shared/model/network.js";
import type { Service } from "../../../../../shared/model/service.js";
import { SetMultimap } from "../../../../networks/state/core/set-multimap.js";
import type { StoreEvent } from "../../../../store/core/change.js";
import type { StateIndex } from "../../../../store/core/state-index.js";
import type { StoreView } from "../../../../store/core/view.js";

/** @returns the services whose current revision is on the network, in any order */
export function servicesOnNetwork(view: StoreView, networkId: NetworkId): Service[] {
  const ids = view.index(ServicesByNetwork).services.of(networkId);
  return [...ids].map((id) => view.service(id)).filter((service) => service !== undefined);
}

class ServicesByNetwork implements StateIndex {
  readonly services = new SetMultimap<NetworkId, ServiceId>();
  readonly #networks = new Map<ServiceId, readonly NetworkId[]>();
  readonly #view: StoreView;

  constructor(view: StoreView) {
    this.#view = view;
    for (const { id } of view.services()) this.#review(id);
  }

  changed({ after, before, type }: StoreEvent): void {
    if (type === "service") this.#review((after ?? before)?.id);
    if (type === "revision") this.#review((after ?? before)?.serviceId);
  }

  #review(id: ServiceId | undefined): void {
    if (id === undefined) return;
    for (const networkId of this.#networks.get(id) ?? []) this.services.delete(networkId, id);
    const service = this.#view.service(id);
    const template = service && this.#view.revision(id, service.revision)?.template;
    const networkIds = overlayTargets(template ?? {});
    for (const networkId of networkIds) this.services.add(networkId, id);
    if (networkIds.length > 0) this.#networks.set(id, networkIds);
    else this.#networks.delete(id);
  }
}
