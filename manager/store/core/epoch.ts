/** The epoch counts how often a restore or a forced new cluster has replaced the cluster's history. */
import type { StoreView } from "./view.js";

export function epochOf(view: StoreView): number {
  return view.cluster()?.epoch ?? 0;
}
