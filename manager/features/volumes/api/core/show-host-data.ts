/** Lists the directories and anonymous volumes that the cluster would lose with their hosts. */
import type { HostData } from "../../../../../shared/docker-api/host-data.js";
import type { NodeId } from "../../../../../shared/model/ids.js";
import { isOneOff } from "../../../../../shared/model/one-off.js";
import { isOnNetwork } from "../../../../../shared/model/volumes/host-directories.js";
import { DirectoryIndex } from "../../../../scheduling/volumes/core/directories/directory-index.js";
import {
  adviseRelocation,
  type HostTie,
  relocateCommand,
  slotsOfService,
  tieOf,
} from "../../../../scheduling/volumes/core/directories/host-ties.js";
import {
  isInUse,
  type SlotDirectory,
} from "../../../../scheduling/volumes/core/directories/mounted-directories.js";
import { parseSlot, slotName } from "../../../../scheduling/volumes/core/model/mounts.js";
import { tieOfSlot } from "../../../../scheduling/volumes/core/volume-node.js";
import type { StoreView } from "../../../../store/core/view.js";

type Use = "used" | "unused";

/** One item for each service and host. Those of running slots come first. */
export function listHostData(view: StoreView): HostData[] {
  const items = new Map<string, HostData>();
  const add = (slot: string, tie: HostTie, use: Use): void => {
    const key = `${parseSlot(slot).owner} ${tie.nodeId}`;
    const item = items.get(key) ?? newItem(view, tie, use);
    if (item.Unused === (use === "unused")) items.set(key, withSlot(item, slot, tie));
  };
  for (const service of view.services().filter(({ frame }) => !isOneOff(frame))) {
    for (const user of slotsOfService(view, service)) {
      const tie = tieOfSlot(view, user, service.revision);
      if (tie !== undefined) add(slotName(user), tie, "used");
    }
  }
  for (const used of view.index(DirectoryIndex).used)
    if (holdsOwnFiles(view, used)) add(used.slot, tieOf(used), "unused");
  return [...items.values()];
}

/** The record may be from a time when the host did not report its file systems yet. */
function holdsOwnFiles(view: StoreView, used: SlotDirectory): boolean {
  const node = view.node(used.nodeId as NodeId);
  if (node === undefined || !used.isWritten || !isInUse(view, used)) return false;
  return !used.isOnNetwork && !isOnNetwork(node.description, used.path);
}

function newItem(view: StoreView, tie: HostTie, use: Use): HostData {
  const isUnused = use === "unused";
  const Remedy = isUnused
    ? `to keep them, copy them to another host and run ${relocateCommand(view, tie, "NODE")}`
    : adviseRelocation(view, tie);
  const lists = { Slots: [], Directories: [], AnonymousVolumes: [] };
  return { NodeID: tie.nodeId, ...lists, Unused: isUnused, Remedy };
}

function withSlot(item: HostData, slot: string, { kind, paths }: HostTie): HostData {
  const field = kind === "directory" ? "Directories" : "AnonymousVolumes";
  return {
    ...item,
    Slots: [...new Set([...item.Slots, slot])],
    [field]: [...new Set([...item[field], ...paths])],
  };
}
