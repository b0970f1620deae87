/** The leader's loop that takes networks through the stages of a switch of their encryption. */
import { SECOND_MS } from "../../../shared/core/time.js";
import { switchOf } from "../../../shared/model/encryption-switch.js";
import { isRemoved, type Network } from "../../../shared/model/network.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { ControlLoop } from "../../loops/control-loop.js";
import type { LeaderLoop } from "../../loops/leader-loops.js";
import type { StoreView } from "../../store/core/view.js";
import type { StoreAccess } from "../../store/store-access.js";
import { planSwitchStep } from "./core/plan-switch.js";

/** The nodes' reports are read at this interval while a switch runs. */
const CHECK_PERIOD_MS = SECOND_MS / 4;

export interface EncryptionSwitcherOptions {
  readonly store: StoreAccess;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class EncryptionSwitcher implements LeaderLoop {
  readonly name = "encryption switcher";
  readonly #options: EncryptionSwitcherOptions;

  constructor(options: EncryptionSwitcherOptions) {
    this.#options = options;
  }

  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    const { clock, logger, store } = this.#options;
    const loop: ControlLoop<"networks"> = new ControlLoop<"networks">({
      name: this.name,
      clock,
      logger: logger.child({ part: this.name }),
      reconcile: async () => {
        if (switchingNetworks(store.committed).length === 0) return;
        await store.update((tx) => {
          for (const network of switchingNetworks(tx.view)) {
            const change = planSwitchStep(tx.view, network, tx.atMs);
            if (change !== undefined) tx.apply(change);
          }
        });
        loop.enqueueAfter("networks", CHECK_PERIOD_MS);
      },
    });
    const watch = store.watch(({ events }) => {
      if (events.some(({ type }) => type === "network")) loop.enqueue("networks");
    });
    try {
      loop.enqueue("networks");
      await loop.run({ signal });
    } finally {
      watch.close();
    }
  }
}

function switchingNetworks(view: StoreView): Network[] {
  return view
    .networks()
    .filter((network) => switchOf(network) !== undefined && !isRemoved(network));
}
