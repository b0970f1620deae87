/** The volumes of one name. A global service has such a volume on each node, so they are indexed. */
import type { NodeId } from "../../../../../shared/model/ids.js";
import { isUnconfirmed } from "../../../../../shared/model/node.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import type { Volume, VolumeCopy } from "../../../../../shared/records/volume.js";
import type { StoreView } from "../../../../store/core/view.js";
import { parseSlot } from "../model/mounts.js";
import { currentNode, isSpare, mayHaveBackups, mayHaveSnapshots } from "../model/volume-state.js";

export interface NamedCopy {
  readonly volume: Volume;
  readonly copy: VolumeCopy;
}

export class SameNameVolumes {
  /** Ordered by key. */
  all: readonly Volume[];
  readonly byKey = new Map<string, Volume>();
  readonly bySlot = new Map<string, Volume>();
  /** The copy that a task would mount on each node. */
  readonly byNode = new Map<NodeId, NamedCopy>();
  /** The volume whose current copy is about to get the name on each node. */
  readonly arriving = new Map<NodeId, Volume>();
  /** The volumes with backups or a standby whose current copy is on no node that is ready. */
  lost: readonly Volume[];
  /** The outdated copies that still have the name, on nodes that are ready. */
  readonly outdated: readonly NamedCopy[];
  readonly spares: readonly NamedCopy[];
  readonly #view: StoreView;
  readonly #foreign = new Map<string, readonly Volume[]>();

  constructor(view: StoreView, all: readonly Volume[]) {
    this.all = all;
    this.#view = view;
    for (const volume of all) this.#enter(volume);
    this.lost = all.filter((volume) => {
      const node = currentNode(view, volume);
      const isElsewhere = mayHaveBackups(view, volume) || mayHaveSnapshots(view, volume);
      return isElsewhere && (node?.status.state !== "ready" || isUnconfirmed(node));
    });
    const others = [...this.byNode.values()].filter(({ copy }) => copy.role !== "current");
    this.spares = others.filter(({ copy, volume }) => isSpare(volume, copy));
    this.outdated = others.filter(
      ({ copy, volume }) =>
        !isSpare(volume, copy) && view.node(copy.nodeId)?.status.state === "ready",
    );
  }

  /** The volumes that no numbered slot of the service has. */
  foreignTo({ frame }: Service): readonly Volume[] {
    const name = serviceName(frame);
    const foreign =
      this.#foreign.get(name) ??
      this.all.filter(
        ({ slots }) =>
          !slots
            .map(parseSlot)
            .some(({ owner, slot }) => owner === name && typeof slot === "number"),
      );
    this.#foreign.set(name, foreign);
    return foreign;
  }

  /** The volume must have backups exactly if it had some before. */
  replaceLog(key: string, backups: Volume["backups"]): void {
    const before = this.byKey.get(key);
    if (before === undefined) return;
    const after = { ...before, backups };
    this.all = this.all.with(this.all.indexOf(before), after);
    this.lost = this.lost.map((volume) => (volume === before ? after : volume));
    this.#foreign.clear();
    this.#enter(after);
  }

  #enter(volume: Volume): void {
    this.byKey.set(volume.key, volume);
    for (const slot of volume.slots) this.bySlot.set(slot, volume);
    for (const copy of volume.copies) {
      if (copy.doubt === "missing" || this.#view.node(copy.nodeId) === undefined) continue;
      if (copy.name === volume.name) this.byNode.set(copy.nodeId, { volume, copy });
      else if (copy.renameTo === volume.name) this.arriving.set(copy.nodeId, volume);
    }
  }
}
