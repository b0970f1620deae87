/** Records in the replicated state whether a client has fetched the unlock key. */
import { readableFormat } from "../../shared/model/node.js";
import { formatOfField } from "../../shared/rpc/state-format.js";
import type { StoreView } from "../store/core/view.js";
import type { StoreWriter } from "../store/store-access.js";

const FORMAT = formatOfField("skep.state.v1.Cluster", { number: 14 });

/** Managers of earlier releases cannot read the record. With them a new key is the only one at once. */
export function canMarkUnseen(view: StoreView): boolean {
  return view.nodes().every((node) => node.manager === undefined || readableFormat(node) >= FORMAT);
}

/** No effect if the key has been replaced meanwhile. */
export async function markSeen(store: StoreWriter, unlockKey: string): Promise<void> {
  await store.update((tx) => {
    const cluster = tx.view.cluster();
    if (cluster?.unlockKeyUnseen === true && cluster.unlockKey === unlockKey)
      tx.apply({ kind: "update-cluster", unlockKey });
  });
}
