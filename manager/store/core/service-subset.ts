/**
 * Lists the services of one kind without a search, which would make each change cost as much as
 * there are services.
 */
import type { ServiceId } from "../../../shared/model/ids.js";
import type { Service } from "../../../shared/model/service.js";
import type { StoreEvent } from "./change.js";
import { Listing } from "./listing.js";
import type { StateIndex } from "./state-index.js";
import type { StoreView } from "./view.js";

/**
 * Call this once, at the top of a module: each result has an index of its own in every state.
 * @param includes may read only the service and its revisions
 * @returns a function that lists them, ordered by id
 */
export function serviceSubset(
  includes: (service: Service, view: StoreView) => boolean,
): (view: StoreView) => readonly Service[] {
  class Subset implements StateIndex {
    readonly #view: StoreView;
    readonly #ids = new Set<ServiceId>();
    readonly #listing = new Listing<ServiceId, Service>();

    constructor(view: StoreView) {
      this.#view = view;
      for (const { id } of view.services()) this.#review(id);
    }

    changed({ after, before, type }: StoreEvent): void {
      if (type === "service") this.#review((after ?? before)?.id);
      if (type === "revision") this.#review((after ?? before)?.serviceId);
    }

    list(): readonly Service[] {
      return this.#listing.read(this.#ids, (id) => this.#view.service(id));
    }

    #review(id: ServiceId | undefined): void {
      if (id === undefined) return;
      const service = this.#view.service(id);
      const isIncluded = service !== undefined && includes(service, this.#view);
      if (!isIncluded && !this.#ids.has(id)) return;
      if (isIncluded) this.#ids.add(id);
      else this.#ids.delete(id);
      this.#listing.invalidate(id);
    }
  }
  return (view) => view.index(Subset).list();
}
