/** Which nodes have snapshots of a volume, by their stored reports. */
import { Multimap } from "../../../../../shared/core/multimap.js";
import type { NodeId } from "../../../../../shared/model/ids.js";
import type { Node } from "../../../../../shared/model/node.js";
import type { StoreEvent } from "../../../../store/core/change.js";
import type { StateIndex } from "../../../../store/core/state-index.js";
import type { StoreView } from "../../../../store/core/view.js";

/** The nodes that have reported snapshots of the volume, ordered by id. They may be down. */
export function nodesWithSnapshots(view: StoreView, key: string): readonly Node[] {
  const ids = view.index(SnapshotHolders).nodesOfKey.get(key).sort();
  return ids.map((id) => view.node(id)).filter((node) => node !== undefined);
}

class SnapshotHolders implements StateIndex {
  readonly nodesOfKey = new Multimap<NodeId>();

  constructor(view: StoreView) {
    for (const node of view.nodes()) this.#edit("add", node);
  }

  changed(event: StoreEvent): void {
    if (event.type !== "node") return;
    if (event.before !== undefined) this.#edit("delete", event.before);
    if (event.after !== undefined) this.#edit("add", event.after);
  }

  #edit(how: "add" | "delete", { description, id }: Node): void {
    for (const [key, { HasSnapshots }] of Object.entries(description?.Replications ?? {}))
      if (HasSnapshots === true) this.nodesOfKey[how](key, id);
  }
}
