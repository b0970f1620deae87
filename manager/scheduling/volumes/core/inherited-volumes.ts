/** Which anonymous volumes does a new task take over from its slot, and where are they? */
import type { Node } from "../../../../shared/model/node.js";
import type { Service } from "../../../../shared/model/service.js";
import { isPlaced, type Task } from "../../../../shared/model/task.js";
import { NO_SLOT } from "../../../store/core/slot-index.js";
import type { StoreView } from "../../../store/core/view.js";
import {
  canInherit,
  copiesToInherit,
  inheritedCopies,
  mountedCopies,
} from "./model/anonymous-volumes.js";
import type { VolumeUser } from "./model/mounts.js";
import { tieOfSlot } from "./volume-node.js";

/** The names of the volumes for a new task that starts after the others of its slot have stopped. */
export function volumesToInherit(
  view: StoreView,
  service: Service,
  slot: VolumeUser["slot"],
  revision: number,
): string[] {
  return copiesToInherit(view, { service, slot }, revision)
    .map(({ Name }) => Name)
    .sort();
}

/** Whether one of these tasks has anonymous volumes that its successor would take over. */
export function passVolumesOn(view: StoreView, service: Service, tasks: readonly Task[]): boolean {
  const hasVolumes = (task: Task): boolean =>
    mountedCopies(view, task).length > 0 ||
    (task.inheritedVolumes !== undefined && task.ranAtMs === undefined);
  return tasks.some(hasVolumes) && canInherit(view, service, service.revision);
}

/**
 * Whether the task was sent to another node while its slot's volumes seemed untouched, and they no longer are.
 * It has not started, because it waits for its predecessor's end, and the host reports the volumes before that.
 */
export function leavesDataBehind(view: StoreView, service: Service, task: Task): boolean {
  if (task.desired !== "ready" || task.inheritedVolumes === undefined || !isPlaced(task))
    return false;
  if (task.slot === NO_SLOT) return false;
  const tie = tieOfSlot(view, { service, slot: task.slot }, task.revision);
  return tie?.kind === "anonymous volume" && tie.nodeId !== task.nodeId;
}

export function nodeOfInheritedVolumes(
  view: StoreView,
  task: { readonly inheritedVolumes?: readonly string[] | undefined },
): Node | undefined {
  return inheritedCopies(view, task)[0]?.node;
}
