/** The leader's loop that keeps the services of the router and of floating addresses: from the first route to the last. */
import { newId, type ServiceId } from "../../shared/model/ids.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import { ControlLoop } from "../loops/control-loop.js";
import type { LeaderLoop } from "../loops/leader-loops.js";
import type { StoreAccess } from "../store/store-access.js";
import { changesRoutes } from "./core/claimed-routes.js";
import { planFloating } from "./floating/floating-service.js";
import { planRouter } from "./router-service.js";

export interface RouterKeeperOptions {
  readonly store: StoreAccess;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export class RouterKeeper implements LeaderLoop {
  readonly name = "router keeper";
  readonly #options: RouterKeeperOptions;

  constructor(options: RouterKeeperOptions) {
    this.#options = options;
  }

  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    const { clock, logger, random, store } = this.#options;
    const reconcile = (): Promise<void> =>
      store.update((tx) => {
        const change = planRouter(tx.view, newId<ServiceId>(random), tx.atMs);
        if (change?.kind === "create-service")
          tx.apply({ kind: "update-cluster", hasRouted: true });
        if (change !== undefined) tx.apply(change);
        const floating = planFloating(tx.view, newId<ServiceId>(random), tx.atMs);
        if (floating !== undefined) tx.apply(floating);
      });
    const loop = new ControlLoop<"router">({ name: this.name, clock, logger, reconcile });
    const watch = store.watch(({ events }) => {
      if (events.some((event) => event.type === "cluster" || changesRoutes(event)))
        loop.enqueue("router");
    });
    try {
      loop.enqueue("router");
      await loop.run({ signal });
    } finally {
      watch.close();
    }
  }
}
