/** The leader's loop that takes networks through the stages of a switch of their encryption. */
import { SECOND_MS } from "../../../shared/core/time.js";
import { switchOf } from "../../../shared/model/encryption-switch.js";
import { isRemoved, type Network } from "../../../shared/model/network.js";
import type { Loop, LoopContext } from "../../leader/loops/loop.js";
import type { StoreView } from "../../store/core/view.js";
import { planSwitchStep } from "./core/plan-switch.js";

/** The nodes' reports are read at this interval while a switch runs. */
const CHECK_PERIOD_MS = SECOND_MS / 4;

export function encryptionSwitcher({ store }: LoopContext): Loop {
  return {
    name: "encryption switcher",
    wakesOn: ({ type }) => type === "network",
    async pass({ repeatAfter }) {
      if (switchingNetworks(store.committed).length === 0) return;
      await store.update((tx) => {
        for (const network of switchingNetworks(tx.view)) {
          const change = planSwitchStep(tx.view, network, tx.atMs);
          if (change !== undefined) tx.apply(change);
        }
      });
      repeatAfter(CHECK_PERIOD_MS);
    },
  };
}

function switchingNetworks(view: StoreView): Network[] {
  return view
    .networks()
    .filter((network) => switchOf(network) !== undefined && !isRemoved(network));
}
