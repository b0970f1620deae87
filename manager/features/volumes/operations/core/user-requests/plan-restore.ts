/**
 * What a restored volume stands for. It replaces all other copies, unless a task that runs is using
 * one: then it is only a second copy.
 */
import { onlyOne } from "../../../../../../shared/core/choose.js";
import { type Node, nodeHostname } from "../../../../../../shared/model/node.js";
import { isGlobal, type Service, serviceName } from "../../../../../../shared/model/service.js";
import { localVolumes } from "../../../../../../shared/model/volumes/local-volumes.js";
import { volumesNamed } from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { reportOf } from "../../../../../scheduling/volumes/core/model/reports.js";
import { volumeNamesOn } from "../../../../../scheduling/volumes/core/placement/slot-volumes.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { listVolumes } from "./list-volumes.js";

/** The name of each slot's volume is computed, so their number has a limit. No service has that many volumes in practice. */
const SLOTS_MAX = 1_000;

export interface RestorePlan {
  /** `db.3`, where a service has several slots and it is clear which is meant; otherwise empty. */
  readonly slot: string;
  readonly replacesCopies: boolean;
  readonly warnings: readonly string[];
}

export function planRestore(view: StoreView, target: Node, name: string): RestorePlan {
  const others = listVolumes(view).filter(
    (copy) => copy.Name === name && copy.NodeID !== target.id,
  );
  const isUp = ({ NodeID }: { NodeID: string }): boolean =>
    view.nodes().some(({ id, status }) => id === NodeID && status.state !== "down");
  const slots = view.services().flatMap((service) => slotsWith(view, service, target, name));
  const lacking = slots.filter((slot) => !others.some((copy) => copy.Slot === slot && isUp(copy)));
  const slot = onlyOne(slots) ?? onlyOne(lacking) ?? "";
  // In a service with several slots, the copies of the other slots are not its own.
  const replaced = slots.length === 0 ? others : others.filter(({ Slot }) => Slot === slot);
  const used = replaced.find(
    (copy) => isUp(copy) && copy.Tasks.length > 0 && copy.Stopping !== true,
  );
  if (used !== undefined) {
    const warning = `${used.Tasks.join(", ")} goes on using the copy on ${used.Hostname}. To use the new one: \`skep volume revert --node ${nodeHostname(target)} ${name}\`.`;
    return { slot, replacesCopies: false, warnings: [warning] };
  }
  const hosts = replaced.map(({ Hostname }) => Hostname).join(", ");
  const warning = `It replaces the copy on ${hosts}, which is kept: tasks start on ${nodeHostname(target)} from now on.`;
  return { slot, replacesCopies: true, warnings: replaced.length === 0 ? [] : [warning] };
}

/** The copy with the latest time becomes current, and another manager's clock may have been ahead. */
export function restoreTimeMs(view: StoreView, name: string, atMs: number): number {
  return volumesNamed(view, name)
    .flatMap(({ copies }) => copies)
    .map((copy) =>
      Math.max(copy.origin.atMs, reportOf(view.node(copy.nodeId), name)?.restoredMs ?? 0),
    )
    .reduce((latestMs, ms) => Math.max(latestMs, ms + 1), atMs);
}

/** Finds the slots with this volume, if there are several. A service scaled to 0 has its former slots. */
function slotsWith(view: StoreView, service: Service, node: Node, name: string): string[] {
  const template = view.revision(service.id, service.revision)?.template ?? {};
  if (isGlobal(service) || localVolumes(template).length === 0) return [];
  const counts = [service, service.previous].map((spec) => spec?.frame.Mode?.Replicated?.Replicas);
  const count = Math.min(SLOTS_MAX, counts.find((replicas = 0) => replicas > 0) ?? 0);
  if (count <= 1) return [];
  return Array.from({ length: count }, (_, index) => index + 1)
    .filter((slot) => volumeNamesOn(node, { service, slot, template }).includes(name))
    .map((slot) => `${serviceName(service.frame)}.${slot}`);
}
