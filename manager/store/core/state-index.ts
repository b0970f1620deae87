/** An index that a part above the store defines. A state builds it at its first use, and then keeps it up to date. */
import type { StoreEvent } from "./change.js";

export interface StateIndex {
  /**
   * Called after each change of the cluster, a node, service, revision, task, backup or record, also
   * for one that is undone. It runs within `apply`, so it must be fast and must not throw.
   */
  changed(event: StoreEvent): void;
}
