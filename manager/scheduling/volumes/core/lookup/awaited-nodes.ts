/**
 * A restored state does not know of later moves, restores and recoveries. So any of its nodes may have a newer copy of
 * any volume, until that node has reported its volumes or a user has removed it.
 */
import type { NodeId } from "../../../../../shared/model/ids.js";
import { isDown, isUnreported, type Node, nodeHostname } from "../../../../../shared/model/node.js";
import type { Volume } from "../../../../../shared/records/volume.js";
import type { StoreEvent } from "../../../../store/core/change.js";
import type { StateIndex } from "../../../../store/core/state-index.js";
import type { StoreView } from "../../../../store/core/view.js";
import { isNumbered } from "../model/mounts.js";
import { currentCopy } from "../model/volume-state.js";

/** The nodes that are down come first. */
export function awaitedNodes(view: StoreView): readonly Node[] {
  return view.index(AwaitedNodes).all();
}

/** Whether an awaited node may have a newer copy than the current one, which no user or recovery has chosen. */
export function mayBeOutdated(view: StoreView, volume: Volume): boolean {
  const current = currentCopy(volume);
  if (current === undefined || current.chosenAtMs !== undefined) return false;
  // The slot of a global service cannot have gone on elsewhere.
  const canMove = volume.slots.length === 0 || volume.slots.some(isNumbered);
  return canMove && awaitedNodes(view).length > 0;
}

/** It includes the former nodes of hosts that have joined again. */
export function hasUnreportedNodes(view: StoreView): boolean {
  return view.index(AwaitedNodes).unreported.size > 0;
}

class AwaitedNodes implements StateIndex {
  readonly unreported = new Set<NodeId>();
  readonly #view: StoreView;
  #awaited: readonly Node[] | undefined;

  constructor(view: StoreView) {
    this.#view = view;
    for (const { id } of view.nodes().filter(isUnreported)) this.unreported.add(id);
  }

  changed(event: StoreEvent): void {
    if (event.type !== "node") return;
    const { after, before } = event;
    if (before !== undefined) this.unreported.delete(before.id);
    if (after !== undefined && isUnreported(after)) this.unreported.add(after.id);
    this.#awaited = undefined;
  }

  all(): readonly Node[] {
    return (this.#awaited ??= this.unreported.size === 0 ? [] : findAwaited(this.#view.nodes()));
  }
}

/** A host that has joined again reports its volumes as another node. */
function findAwaited(nodes: readonly Node[]): Node[] {
  const reported = nodes.filter((node) => !isUnreported(node) && node.description !== undefined);
  const reportedHosts = new Set(reported.map(hostOf));
  return nodes
    .filter((node) => isUnreported(node) && !reportedHosts.has(hostOf(node)))
    .sort((a, b) => Number(isDown(b)) - Number(isDown(a)) || (a.id < b.id ? -1 : 1));
}

function hostOf(node: Node): string {
  return `${nodeHostname(node)} ${node.status.address}`;
}
